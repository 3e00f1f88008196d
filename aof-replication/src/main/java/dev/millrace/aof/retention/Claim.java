package dev.millrace.aof.retention;

/**
 * A replica's position, from which the AOF is kept beyond the retention size and time. Unlike a
 * {@link Pin} it guarantees nothing: the free-space limit applies to it.
 *
 * @param offset what the replica has acknowledged
 * @param disconnectedOffset where the stream ended when the replica disconnected. The claim lapses
 *     once the AOF has grown by the retention size since.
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
