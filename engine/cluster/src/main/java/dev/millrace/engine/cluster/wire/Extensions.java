package dev.millrace.engine.cluster.wire;

import java.util.Map;
import java.util.Optional;

/**
 * The extensions after the gossip in a PING, PONG or MEET.
 *
 * @param supported whether the sender accepts extensions; peers newer than Redis 7.0 send
 *     extensions only to nodes that set this flag
 * @param shardId empty if it was not sent
 * @param forgotten the IDs of forgotten nodes, with the remaining seconds of each ban
 * @param hasSecret whether the packet carried Redis 8's internal secret; the value is not stored
 * @param slotRecord present if the sender has voters and keeps a slot record. The text is empty
 *     unless the sender leads its shard, and knows that the receiver keeps such a record too
 */
public record Extensions(
    boolean supported,
    Profile profile,
    String shardId,
    Map<String, Long> forgotten,
    boolean hasSecret,
    Optional<String> slotRecord) {
  /** Creates extensions with neither Redis 8's internal secret nor a slot record. */
  public Extensions(
      boolean supported, Profile profile, String shardId, Map<String, Long> forgotten) {
    this(supported, profile, shardId, forgotten, false, Optional.empty());
  }

  public Extensions withSlotRecord(String text) {
    return new Extensions(supported, profile, shardId, forgotten, hasSecret, Optional.of(text));
  }

  /** Servers newer than Redis 7.0 send no extensions after a restart, until they hear the peer. */
  public boolean isWithheld() {
    return shardId.isEmpty() && dialect() != Dialect.REDIS_7_0;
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
              supported,
              Profile.of(profile.hostname(), profile.humanName()),
              shardId,
              forgotten,
              false,
              slotRecord);
      case VALKEY -> this;
    };
  }
}
