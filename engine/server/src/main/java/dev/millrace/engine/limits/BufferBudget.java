package dev.millrace.engine.limits;

/**
 * The total memory budget for all clients' unread replies and queued requests. It is excluded from
 * {@code maxmemory}, so that slow clients do not cause key eviction.
 *
 * @param holdBytes above this, clients with unread replies are paused
 * @param closeBytes above this, excluding the largest client, clients are closed
 */
record BufferBudget(long holdBytes, long closeBytes) {
  private static final long HOLD_BYTES_MIN = 64L << 20;
  private static final long CLOSE_BYTES_MIN = 256L << 20;

  /** The budget with a small {@code maxmemory}, provided the machine has enough memory. */
  private static final long SMALL_SERVER_BYTES = 1L << 30;

  private static final int HOLD_SHARE = 16;

  /**
   * The budget of a server.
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
    return new BufferBudget(Math.max(HOLD_BYTES_MIN, close / HOLD_SHARE), close);
  }
}
