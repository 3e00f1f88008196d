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
   * Understands all Redis 7.2 extensions, plus those for client addresses. Redis 8 is treated as
   * {@link #REDIS_7_2} instead. It would misread the client IPv4 extension, because it uses the
   * same type code for its internal secret.
   */
  VALKEY
}
