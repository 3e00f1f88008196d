package dev.millrace.aof;

/** When the AOF is fsynced: Redis's {@code appendfsync}. */
public enum FsyncPolicy {
  /** Once per ring batch, before that batch's replies are sent. */
  ALWAYS,
  /** About once a second. */
  EVERYSEC,
  /** Only when a segment is sealed; otherwise the OS decides when to flush. */
  NO
}
