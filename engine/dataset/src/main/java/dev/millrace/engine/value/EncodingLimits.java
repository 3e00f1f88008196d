package dev.millrace.engine.value;

/**
 * Up to which size a collection stays in its compact form. The numbers may change while the types
 * are used, which ask for them each time.
 */
public interface EncodingLimits {
  /** Fields of a hash in one listpack. */
  long hashMaxListpackEntries();

  /** Bytes of a field or value in such a hash. */
  long hashMaxListpackValue();

  /** Elements of a list's node, or, where negative, the class of its size in bytes. */
  long listMaxListpackSize();

  /** Members of a set of numbers in one intset. */
  long setMaxIntsetEntries();

  /** Members of any other set in one listpack. */
  long setMaxListpackEntries();

  /** Bytes of a member in such a set. */
  long setMaxListpackValue();

  /** Whether encodings are named as in Redis 7.0, which has no listpack for sets and lists. */
  boolean usesRedis70Names();

  /** Members of a sorted set in one listpack. */
  long zsetMaxListpackEntries();

  /** Bytes of a member in such a sorted set. */
  long zsetMaxListpackValue();

  /** Bytes of a stream's node; 0 is no limit. */
  long streamNodeMaxBytes();

  /** Entries of a stream's node; 0 is no limit. */
  long streamNodeMaxEntries();

  /** Seconds for which a stream remembers an idempotent ID, unless it has its own limit. */
  long streamIdmpDuration();

  /** Idempotent IDs that a stream remembers for each producer, unless it has its own limit. */
  long streamIdmpMaxsize();
}
