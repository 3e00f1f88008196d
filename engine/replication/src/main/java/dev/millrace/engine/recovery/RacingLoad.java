package dev.millrace.engine.recovery;

import org.jspecify.annotations.Nullable;

/** Another source of the dataset, which a start loads if it arrives before the own files are in. */
public interface RacingLoad extends AutoCloseable {
  /** Begins to get the dataset, if that is allowed. Call once the listening port is known. */
  void begin();

  /** Whether the dataset is complete and verified, and the own load should give way to it. */
  boolean hasArrived();

  /**
   * Replaces the part of the dataset that is loaded by the one that {@link #hasArrived}.
   *
   * @return null if that has failed. The dataset is then empty, and the own files must be loaded
   */
  @Nullable LoadedAt install(LoadProgress progress) throws InterruptedException;

  /** Ends the race. */
  @Override
  void close();
}
