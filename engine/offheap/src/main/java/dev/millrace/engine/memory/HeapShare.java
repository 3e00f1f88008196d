package dev.millrace.engine.memory;

/**
 * Limits how much data one operation may copy to the Java heap. The limit is only 1/16 of the heap,
 * because objects built from the data may be several times larger, and heap exhaustion terminates
 * the server.
 *
 * <p>Thread-safe.
 */
public final class HeapShare {
  private static final long BYTES_MAX = Runtime.getRuntime().maxMemory() / 16;

  /** Approximate heap cost of one subscription, watched key or blocked key. */
  private static final int ENTRY_BYTES = 100;

  private HeapShare() {}

  /**
   * Rejects a command that would register too many subscriptions or keys at once.
   *
   * @throws MemoryRefusedError if they would exceed the limit
   */
  public static void requireEntries(long count) {
    require(count * ENTRY_BYTES, "per-command server state");
  }

  /** Whether one operation may copy this many bytes to the Java heap. */
  public static boolean fits(long bytes) {
    return bytes <= BYTES_MAX;
  }

  /**
   * Checks a size against the limit.
   *
   * @param what describes the data in the server log
   * @throws MemoryRefusedError if it is too large
   */
  public static void require(long bytes, String what) {
    if (!fits(bytes)) {
      throw new MemoryRefusedError(
          MemoryRefusedError.Source.HEAP_SHARE,
          what + " of " + bytes + " bytes is too large for the Java heap");
    }
  }
}
