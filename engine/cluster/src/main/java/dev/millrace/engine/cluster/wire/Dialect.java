package dev.millrace.engine.cluster.wire;

/** Which {@link Extensions} a peer understands, judging by those that it sends. */
public enum Dialect {
  /** Nothing has been received from the peer yet. */
  UNKNOWN,
  /** Only the host name; it logs a warning for each other extension. */
  REDIS_7_0,
  /** Also node names, shard IDs and forgotten nodes. */
  REDIS_7_2,
  /** Also client addresses. Redis 8 uses the type code of the IPv4 address for a secret. */
  VALKEY
}
