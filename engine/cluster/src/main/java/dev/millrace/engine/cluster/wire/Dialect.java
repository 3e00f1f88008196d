package dev.millrace.engine.cluster.wire;

/** The set of {@link Extensions} that a peer understands, inferred from the extensions it sends. */
public enum Dialect {
  /** Nothing has been received from the peer yet. */
  UNKNOWN,
  /** Understands only the host name, and logs a warning for any other extension. */
  REDIS_7_0,
  /** Understands host names, node names, shard IDs and forgotten nodes. */
  REDIS_7_2,
  /**
   * Understands all Redis 7.2 extensions, plus client addresses. Redis 8 does not qualify: it uses
   * the type code of the client IPv4 address for its internal secret.
   */
  VALKEY
}
