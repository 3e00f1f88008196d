package dev.millrace.engine.replication;

import org.jspecify.annotations.Nullable;

/** The capabilities that a replica announces with {@code REPLCONF capa}. */
enum Capability {
  /** Accepts an RDB delimited by an EOF mark instead of a length. */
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
  /** Understands {@code +BASE}, and can resume an interrupted base transfer. */
  RESUME_BASE;

  /** Returns null for an unknown capability. */
  static @Nullable Capability named(String word) {
    for (Capability capability : values()) {
      if (capability.name().replace('_', '-').equalsIgnoreCase(word)) {
        return capability;
      }
    }
    return null;
  }
}
