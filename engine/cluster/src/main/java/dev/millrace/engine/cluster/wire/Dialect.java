package dev.millrace.engine.cluster.wire;

/** Which {@link Extensions} a peer understands, judging by those that it sends. */
public enum Dialect {
  /** Nothing was received from it yet. */
  UNKNOWN,
  /** Only the host name; it logs a warning for each other extension. */
  REDIS_7_0,
  /** Also node names, shard IDs and forgotten nodes. */
  REDIS_7_2,
  /** Also client addresses. Redis 8 uses the number of the first of them for a secret. */
  VALKEY
}
