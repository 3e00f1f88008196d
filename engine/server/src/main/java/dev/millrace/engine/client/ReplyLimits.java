package dev.millrace.engine.client;

/**
 * The largest reply that a client accepts (L7). A larger one is an {@link java.io.IOException}.
 *
 * @param lineBytes of one line, with its CR
 * @param textBytes of one bulk string
 * @param items of one array
 * @param depth of nested arrays
 */
public record ReplyLimits(int lineBytes, int textBytes, int items, int depth) {
  /** For a server's requests to another server, which have short replies. */
  public static final ReplyLimits SMALL = new ReplyLimits(64 << 10, 16 << 20, 1024, 8);

  /** For tools, which may read any value: 512 MB is the default {@code proto-max-bulk-len}. */
  public static final ReplyLimits LARGE = new ReplyLimits(1 << 20, 512 << 20, 1 << 24, 32);

  /** The same with another limit for lines. */
  public ReplyLimits withLineBytes(int bytes) {
    return new ReplyLimits(bytes, textBytes, items, depth);
  }
}
