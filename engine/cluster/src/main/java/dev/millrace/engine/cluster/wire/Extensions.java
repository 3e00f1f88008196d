package dev.millrace.engine.cluster.wire;

import java.util.Map;

/**
 * The extensions after the gossip in a PING, PONG or MEET.
 *
 * @param supported whether the sender accepts extensions; peers newer than Redis 7.0 send
 *     extensions only to nodes that set this flag
 * @param shardId empty if it was not sent
 * @param forgotten the IDs of forgotten nodes, with the remaining seconds of each ban
 * @param hasSecret whether the packet carried Redis 8's internal secret; the value is not stored
 */
public record Extensions(
    boolean supported,
    Profile profile,
    String shardId,
    Map<String, Long> forgotten,
    boolean hasSecret) {
  /** Creates extensions that do not include Redis 8's internal secret. */
  public Extensions(
      boolean supported, Profile profile, String shardId, Map<String, Long> forgotten) {
    this(supported, profile, shardId, forgotten, false);
  }

  /** The extensions that Redis 7.0 sends. */
  public static Extensions ofHostname(String hostname) {
    return new Extensions(!hostname.isEmpty(), Profile.of(hostname, ""), "", Map.of());
  }

  /**
   * Infers the sender's dialect from the extensions that it sent. Versions after Redis 7.0 include
   * a shard ID, but only once they know that the receiver accepts extensions.
   */
  public Dialect dialect() {
    if (!shardId.isEmpty()) {
      return hasSecret ? Dialect.REDIS_7_2 : Dialect.VALKEY;
    }
    return supported && profile.hostname().isEmpty() ? Dialect.REDIS_7_2 : Dialect.REDIS_7_0;
  }

  /** Returns only the extensions that the peer understands. */
  public Extensions limitedTo(Dialect peer) {
    return switch (peer) {
      // Send no extensions until the peer's version is known. Even the host name is unsafe, because
      // a node that sends only its host name looks like Redis 7.0. Two newer nodes would then treat
      // each other as Redis 7.0 forever.
      case UNKNOWN -> new Extensions(supported, Profile.NONE, "", Map.of());
      case REDIS_7_0 -> new Extensions(supported, Profile.of(profile.hostname(), ""), "", Map.of());
      case REDIS_7_2 ->
          new Extensions(
              supported, Profile.of(profile.hostname(), profile.humanName()), shardId, forgotten);
      case VALKEY -> this;
    };
  }
}
