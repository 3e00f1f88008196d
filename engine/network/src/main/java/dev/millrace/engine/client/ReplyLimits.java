package dev.millrace.engine.client;

/**
 * Size limits for replies (law L7). Exceeding a limit causes an {@link java.io.IOException}.
 *
 * @param lineBytes maximum line length, including the CR
 * @param textBytes maximum bulk string length
 * @param items maximum array length
 * @param depth maximum array nesting
 */
public record ReplyLimits(int lineBytes, int textBytes, int items, int depth) {
  /** Limits for server-to-server requests, whose replies are short. */
  public static final ReplyLimits SMALL = new ReplyLimits(64 << 10, 16 << 20, 1024, 8);

  /**
   * Limits for tools, which may read any value. The 512 MB string limit is the default {@code
   * proto-max-bulk-len}.
   */
  public static final ReplyLimits LARGE = new ReplyLimits(1 << 20, 512 << 20, 1 << 24, 32);

  /** Returns a copy with a different line limit. */
  public ReplyLimits withLineBytes(int bytes) {
    return new ReplyLimits(bytes, textBytes, items, depth);
  }
}
