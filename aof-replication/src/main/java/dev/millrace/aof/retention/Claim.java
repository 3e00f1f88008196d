package dev.millrace.aof.retention;

/**
 * Protects the AOF segments that a replica still needs, even beyond the retention size or time. The
 * segments are still deleted if disk space runs low.
 *
 * <p>Unlike a {@code Pin}, a claim can expire. For example, with a retention size of 1 GB, it
 * expires when 1 GB has been written since the replica disconnected.
 *
 * @param offset the replica's acknowledged offset; the replica needs everything after it
 * @param disconnectedOffset the stream's end offset when the replica disconnected
 */
public record Claim(long offset, long disconnectedOffset) {
  private static final long CONNECTED = Long.MAX_VALUE;

  /** Creates the claim of a connected replica. Such a claim never expires. */
  public static Claim connectedAt(long offset) {
    return new Claim(offset, CONNECTED);
  }

  public boolean isConnected() {
    return disconnectedOffset == CONNECTED;
  }
}
