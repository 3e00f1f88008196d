package dev.millrace.aof.retention;

/**
 * Marks the part of the AOF that a replica still needs. The server keeps those segments even if
 * they exceed the retention size or time. A claim is best-effort: the segments are still deleted if
 * disk space runs low.
 *
 * <p>Unlike a {@link Pin}, a claim can expire. After the replica disconnects, the claim lasts until
 * the AOF has grown by the retention size.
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
