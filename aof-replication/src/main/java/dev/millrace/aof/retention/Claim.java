package dev.millrace.aof.retention;

/**
 * Asks retention to keep the AOF from a replica's offset on, even beyond the size and time limits.
 * Unlike a {@link Pin}, a claim is best-effort: the data is still deleted if disk space runs low.
 *
 * @param offset the replica's acknowledged offset
 * @param disconnectedOffset the stream's end offset when the replica disconnected. The claim
 *     expires once the AOF has grown by the retention size since the disconnect.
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
