package dev.millrace.engine.persistence.lifecycle;

/**
 * The AOF that the next restart will load, if any.
 *
 * <p>Owned by: executor thread.
 */
public interface AofDurability {
  /** Whether {@code appendonly} is on. */
  boolean isAppendonlyOn();

  /**
   * The offset up to which a restart would recover the dataset after a power cut; -1 if it could
   * not recover it at all.
   */
  long durableOffset();

  /**
   * Whether the AOF is written up to the offset, and under {@code appendfsync always} also fsynced.
   * True if a restart would load no AOF.
   */
  boolean hasStored(long offset);
}
