package dev.millrace.engine.following;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.config.ReplicationSettings.DisklessLoad;
import dev.millrace.engine.keyspace.EvictionPolicy;
import org.jspecify.annotations.Nullable;

/**
 * What decides how a master's dataset is loaded, as it was when the master announced it.
 *
 * @param mode {@code repl-diskless-load}
 * @param keys how many keys there are
 * @param usedBytes the memory they take
 * @param policy how entries note their use
 * @param sameHistory whether what is served is an earlier state of what comes
 * @param log the log whose next base it will be, null when there is none
 */
record CopyTerms(
    DisklessLoad mode,
    long keys,
    long usedBytes,
    EvictionPolicy policy,
    boolean sameHistory,
    @Nullable SegmentedLog log) {
  /** What keys take in memory, by their bytes in an RDB: small ones, compressed. */
  private static final long MEMORY_PER_RDB_BYTE = 3;

  /**
   * Whether it is loaded beside the dataset there is.
   *
   * @param rdbBytes its length, -1 when the master did not say
   */
  boolean beside(long rdbBytes, SecondDatasetRoom room) {
    if (mode == DisklessLoad.DISABLED || (mode == DisklessLoad.ON_EMPTY_DB && keys > 0)) {
      return false;
    }
    return keys == 0 || room.suffices(rdbBytes < 0 ? usedBytes : rdbBytes * MEMORY_PER_RDB_BYTE);
  }
}
