package dev.millrace.engine.value;

/**
 * The size limits for compact collection encodings. They can change at runtime, so the types read
 * them on each use.
 */
public interface EncodingLimits {
  /** Maximum number of fields in a listpack-encoded hash. */
  long hashMaxListpackEntries();

  /** Maximum length of a field or value in a listpack-encoded hash. */
  long hashMaxListpackValue();

  /** Maximum elements per list node; a negative value selects a size limit in bytes. */
  long listMaxListpackSize();

  /** Maximum number of members in an intset. */
  long setMaxIntsetEntries();

  /** Maximum number of members in a listpack-encoded set. */
  long setMaxListpackEntries();

  /** Maximum length of a member in a listpack-encoded set. */
  long setMaxListpackValue();

  /**
   * Whether OBJECT ENCODING uses the names of Redis 7.0. That version never reports "listpack" for
   * a set or a list.
   */
  boolean usesRedis70Names();

  /** Maximum number of members in a listpack-encoded sorted set. */
  long zsetMaxListpackEntries();

  /** Maximum length of a member in a listpack-encoded sorted set. */
  long zsetMaxListpackValue();

  /** Maximum bytes per stream node; 0 means unlimited. */
  long streamNodeMaxBytes();

  /** Maximum entries per stream node; 0 means unlimited. */
  long streamNodeMaxEntries();

  /** The default number of seconds for which a stream remembers the ID of an idempotent XADD. */
  long streamIdmpDuration();

  /** The default number of idempotent XADD IDs that a stream remembers per producer. */
  long streamIdmpMaxsize();
}
