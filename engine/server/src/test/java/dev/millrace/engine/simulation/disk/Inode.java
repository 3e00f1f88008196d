package dev.millrace.engine.simulation.disk;

import java.util.random.RandomGenerator;

/** A file or directory, independent of the names that link to it. */
sealed interface Inode permits RegularFile, Directory {
  /**
   * Simulates a power failure, by discarding a random subset of the changes that were not fsynced.
   */
  void cutPower(RandomGenerator random);
}
