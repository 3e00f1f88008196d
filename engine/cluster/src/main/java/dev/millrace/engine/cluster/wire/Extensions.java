package dev.millrace.engine.cluster.wire;

import java.util.Map;

/**
 * What follows the gossip in a PING, PONG or MEET.
 *
 * @param supported whether the sender asks for extensions; later versions send none otherwise
 * @param shardId empty if it was not sent
 * @param forgotten the IDs of forgotten nodes, and for how many more seconds they are banned
 * @param hasSecret whether the sender has the internal secret of Redis 8, which is not kept
 */
public record Extensions(
    boolean supported,
    Profile profile,
    String shardId,
    Map<String, Long> forgotten,
    boolean hasSecret) {
  /** Without a secret. */
  public Extensions(
      boolean supported, Profile profile, String shardId, Map<String, Long> forgotten) {
    this(supported, profile, shardId, forgotten, false);
  }

  /** What Redis 7.0 sends. */
  public static Extensions ofHostname(String hostname) {
    return new Extensions(!hostname.isEmpty(), Profile.of(hostname, ""), "", Map.of());
  }

  /** The dialect that these show. A later version sends its shard ID once it knows that it may. */
  public Dialect dialect() {
    if (!shardId.isEmpty()) {
      return hasSecret ? Dialect.REDIS_7_2 : Dialect.VALKEY;
    }
    return supported && profile.hostname().isEmpty() ? Dialect.REDIS_7_2 : Dialect.REDIS_7_0;
  }

  /** Those that may be sent to a peer. */
  public Extensions limitedTo(Dialect peer) {
    return switch (peer) {
      // With a host name alone, two nodes would take each other for Redis 7.0 for ever.
      case UNKNOWN -> new Extensions(supported, Profile.NONE, "", Map.of());
      case REDIS_7_0 -> new Extensions(supported, Profile.of(profile.hostname(), ""), "", Map.of());
      case REDIS_7_2 ->
          new Extensions(
              supported, Profile.of(profile.hostname(), profile.humanName()), shardId, forgotten);
      case VALKEY -> this;
    };
  }
}
