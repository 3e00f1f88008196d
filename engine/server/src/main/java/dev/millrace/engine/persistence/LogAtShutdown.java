package dev.millrace.engine.persistence;

/**
 * Whether the next start would find the whole dataset in the AOF if the server stopped now.
 *
 * <p>Owned by: executor thread.
 */
public interface LogAtShutdown {
  /** False while the AOF lacks its first base, or after its renewal has failed. */
  boolean isComplete();

  /** Bytes of writes that exist only in memory, because the disk is full or has failed. */
  long unwritableBytes();

  /** Requests a base if the AOF lacks keys, and returns true until that base is written. */
  boolean isBaseAwaited();
}
