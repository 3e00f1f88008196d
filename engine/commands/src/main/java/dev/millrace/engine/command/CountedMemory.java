package dev.millrace.engine.command;

/**
 * The last measured memory usage of one client, or the total for all clients.
 *
 * <p>Owned by: executor thread.
 */
public final class CountedMemory {
  private long maxmemoryBytes;
  private long bufferedBytes;
  private boolean retired;

  /** Memory that counts toward {@code maxmemory}. */
  public long maxmemoryBytes() {
    return maxmemoryBytes;
  }

  /** Memory that does not count toward {@code maxmemory}: unread replies and queued requests. */
  public long bufferedBytes() {
    return bufferedBytes;
  }

  public long totalBytes() {
    return maxmemoryBytes + bufferedBytes;
  }

  /**
   * Records this client's current memory usage, and adjusts the total for all clients ({@code sum})
   * by the difference.
   */
  public void update(long maxmemory, long buffered, CountedMemory sum) {
    if (retired) {
      return;
    }
    sum.maxmemoryBytes += maxmemory - maxmemoryBytes;
    sum.bufferedBytes += buffered - bufferedBytes;
    maxmemoryBytes = maxmemory;
    bufferedBytes = buffered;
  }

  /**
   * Permanently removes a client from the total. Later updates are ignored, because a reply may
   * still be written after a disconnect.
   */
  public void retire(CountedMemory sum) {
    update(0, 0, sum);
    retired = true;
  }
}
