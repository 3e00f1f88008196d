package dev.millrace.aof.core;

/** When the AOF is fsynced: Redis's {@code appendfsync}. */
public enum FsyncPolicy {
  /** Fsyncs after each batch of writes, before that batch's replies are sent. */
  ALWAYS,
  /** Fsyncs about once a second. */
  EVERYSEC,
  /** Fsyncs only when a segment is complete; otherwise the OS decides when to flush. */
  NO
}
