package dev.millrace.engine.replication;

import org.jspecify.annotations.Nullable;

/** What a replica announces with {@code REPLCONF capa}. */
enum Capability {
  /** It reads a dataset that is ended by a mark, in place of a length. */
  EOF,
  /** It understands {@code +CONTINUE <replication id>}. */
  PSYNC2,
  /** It can fetch a base over a second connection, as Redis 8 does. */
  RDB_CHANNEL_REPL,
  /** It can fetch a base over a second connection, as Valkey does. */
  DUAL_CHANNEL,
  /** It reads a dataset and a stream that are compressed with zstd. */
  ZSTD,
  /** It is Millrace, whatever Valkey version it announces. */
  MILLRACE,
  /** It reads {@code +BASE}, and may return for the rest of that base. */
  RESUME_BASE;

  /** Null for one that Millrace does not know. */
  static @Nullable Capability named(String word) {
    for (Capability capability : values()) {
      if (capability.name().replace('_', '-').equalsIgnoreCase(word)) {
        return capability;
      }
    }
    return null;
  }
}
