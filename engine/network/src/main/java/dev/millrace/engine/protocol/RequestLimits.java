package dev.millrace.engine.protocol;

/**
 * The size limits on client requests. All connections share one instance, which CONFIG SET updates.
 *
 * <p>Any thread may read and write. A connection sees a change the next time it decodes.
 */
public final class RequestLimits {
  /** The maximum length of an inline command or a RESP header line. */
  public static final int LINE_BYTES = 64 * 1024;

  /** The maximum argument count for an unauthenticated client. */
  public static final int UNAUTHENTICATED_ARGUMENTS = 10;

  /** The maximum argument length for an unauthenticated client. */
  public static final int UNAUTHENTICATED_BULK_BYTES = 16 * 1024;

  /**
   * The hard limit on command size, because buffer positions are ints. A higher {@code
   * client-query-buffer-limit} is capped to this.
   */
  public static final int COMMAND_BYTES_MAX = Integer.MAX_VALUE - (1 << 20);

  private volatile long maxBulkBytes = 512L << 20;
  private volatile long queryBufferBytes = 1L << 30;

  /** The limits for a replication stream: the highest that its master can have had. */
  public static RequestLimits ofStream() {
    RequestLimits limits = new RequestLimits();
    limits.maxBulkBytes(Long.MAX_VALUE);
    limits.queryBufferBytes(Long.MAX_VALUE);
    return limits;
  }

  /** Longest argument ({@code proto-max-bulk-len}). */
  public long maxBulkBytes() {
    return maxBulkBytes;
  }

  /** Sets {@code proto-max-bulk-len}. */
  public void maxBulkBytes(long bytes) {
    maxBulkBytes = bytes;
  }

  /** The maximum buffered size of an incomplete command ({@code client-query-buffer-limit}). */
  public long queryBufferBytes() {
    return Math.min(queryBufferBytes, COMMAND_BYTES_MAX);
  }

  /** Sets {@code client-query-buffer-limit}. */
  public void queryBufferBytes(long bytes) {
    queryBufferBytes = bytes;
  }
}
