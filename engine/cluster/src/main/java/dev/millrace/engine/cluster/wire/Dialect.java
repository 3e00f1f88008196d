package dev.millrace.engine.cluster.wire;

/** The set of {@link Extensions} that a peer understands, inferred from the extensions it sends. */
public enum Dialect {
  /** Nothing has been received from the peer yet. */
  UNKNOWN,
  /** Understands only the host name, and logs a warning for any other extension. */
  REDIS_7_0,
  /** Understands the extensions for the host name, node name, shard ID and forgotten nodes. */
  REDIS_7_2,
  /**
   * Understands all Redis 7.2 extensions, plus those for client addresses.
   *
   * <p>Redis 8 does not belong here, and counts as {@link #REDIS_7_2}. It would mistake a client
   * IPv4 address for its internal secret, because both extensions have the same type code.
   */
  VALKEY
}
