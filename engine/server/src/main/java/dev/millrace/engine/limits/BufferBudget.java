package dev.millrace.engine.limits;

/**
 * Limits the memory that all clients together may use for unread replies and queued requests. This
 * memory does not count toward {@code maxmemory}, so that slow clients do not cause key eviction.
 *
 * @param pauseBytes if the total exceeds this, clients with unread replies are paused
 * @param closeBytes if the total without the largest client exceeds this, clients are disconnected
 */
record BufferBudget(long pauseBytes, long closeBytes) {
  private static final long PAUSE_BYTES_MIN = 64L << 20;
  private static final long CLOSE_BYTES_MIN = 256L << 20;

  /**
   * The budget is capped at {@code maxmemory} or this value, whichever is larger. The machine's
   * memory may limit it further.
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
