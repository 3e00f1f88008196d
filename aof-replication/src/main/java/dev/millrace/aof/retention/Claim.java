package dev.millrace.aof.retention;

/**
 * A replica's position, from which the AOF is kept beyond the retention size and time. Unlike a
 * {@link Pin} it is best-effort: the free-space limit overrides it.
 *
 * @param offset the replica's acknowledged offset
 * @param disconnectedOffset the stream's end offset when the replica disconnected. The claim
 *     expires once the AOF has grown by the retention size after that.
 */
public record Claim(long offset, long disconnectedOffset) {
  private static final long CONNECTED = Long.MAX_VALUE;

  /** The claim of a connected replica, which does not lapse. */
  public static Claim connectedAt(long offset) {
    return new Claim(offset, CONNECTED);
  }

  public boolean isConnected() {
    return disconnectedOffset == CONNECTED;
  }
}
