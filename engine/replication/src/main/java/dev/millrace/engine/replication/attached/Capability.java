package dev.millrace.engine.replication.attached;

import org.jspecify.annotations.Nullable;

/** The capabilities that a replica announces with {@code REPLCONF capa}. */
public enum Capability {
  /** Accepts an RDB delimited by an EOF mark instead of a length. */
  EOF,
  /** Understands {@code +CONTINUE <replication id>}. */
  PSYNC2,
  /** Can fetch the RDB over a second connection, as Redis 8 does. */
  RDB_CHANNEL_REPL,
  /** Can fetch the RDB over a second connection, as Valkey does. */
  DUAL_CHANNEL,
  /** Applies the replication stream later ({@code repl-apply-delay}), so no reply waits for it. */
  DELAYED,
  /** Accepts a zstd-compressed RDB and replication stream. */
  ZSTD,
  /** The replica is a Millrace server, even if it announces a Valkey version. */
  MILLRACE,
  /**
   * Can resume an interrupted RDB transfer. Understands the {@code +BASE} line, which identifies
   * the snapshot being sent.
   */
  RESUME_BASE,
  /** Accepts a provisional identity in the {@code +BASE} line, and the checksum after the base. */
  BASE_TRAILER;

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
