package dev.millrace.engine.limits;

/**
 * Limits the memory that all clients together may use for unread replies and queued requests. This
 * memory does not count toward {@code maxmemory}, so that slow clients do not cause key eviction.
 *
 * @param pauseBytes above this total, clients with unread replies are paused
 * @param closeBytes above this total, clients are disconnected. The client with the largest buffers
 *     is not counted
 */
record BufferBudget(long pauseBytes, long closeBytes) {
  private static final long PAUSE_BYTES_MIN = 64L << 20;
  private static final long CLOSE_BYTES_MIN = 256L << 20;

  /**
   * Client buffers may normally total at most {@code maxmemory}. If {@code maxmemory} is smaller
   * than this value, they may use this much instead, provided that the machine has enough memory.
   */
  private static final long SMALL_SERVER_BYTES = 1L << 30;

  private static final int PAUSE_DIVISOR = 16;

  /**
   * Derives the client buffer limits from the machine's memory and {@code maxmemory}.
   *
   * @param machineBytes 0 if unknown
   * @param maxmemoryBytes 0 for no limit
   */
  static BufferBudget of(long machineBytes, long maxmemoryBytes) {
    long close = machineBytes == 0 ? SMALL_SERVER_BYTES : (machineBytes - maxmemoryBytes) / 2;
    if (maxmemoryBytes > 0) {
      close = Math.min(close, Math.max(SMALL_SERVER_BYTES, maxmemoryBytes));
    }
    close = Math.max(close, CLOSE_BYTES_MIN);
    return new BufferBudget(Math.max(PAUSE_BYTES_MIN, close / PAUSE_DIVISOR), close);
  }
}
