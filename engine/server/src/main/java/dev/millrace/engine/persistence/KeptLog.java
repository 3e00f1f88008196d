package dev.millrace.engine.persistence;

/**
 * The log that the next start reads, as far as there is one.
 *
 * <p>Owned by: executor thread.
 */
public interface KeptLog {
  /** Whether the configuration wants one. */
  boolean isWanted();

  /**
   * Replication offset up to which a start would find the dataset after a power cut; -1 while it
   * would not find it at all.
   */
  long durableOffset();
}
