package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.config.ReplicationSettings.DisklessLoad;
import dev.millrace.engine.keyspace.EvictionPolicy;
import org.jspecify.annotations.Nullable;

/**
 * The server state that decides how a full sync is loaded. It is captured when the master announces
 * the sync.
 *
 * @param mode {@code repl-diskless-load}
 * @param keys the current number of keys
 * @param usedBytes the memory used by those keys
 * @param policy the eviction policy, which determines how key accesses are tracked
 * @param sameHistory whether the live dataset is an earlier state of the incoming one
 * @param log the AOF in which the RDB will be stored as a base snapshot, or null
 */
record FullSyncConditions(
    DisklessLoad mode,
    long keys,
    long usedBytes,
    EvictionPolicy policy,
    boolean sameHistory,
    @Nullable SegmentedLog log) {
  /**
   * A loaded dataset is estimated to be this many times larger than its RDB. The estimate assumes
   * small keys and a compressed RDB.
   */
  static final long MEMORY_PER_RDB_BYTE = 3;

  /**
   * Whether to load the new dataset alongside the current one.
   *
   * @param rdbBytes the RDB size, or -1 if unknown
   * @param datasetBytes the memory that the new dataset takes on the master, or -1 if unknown
   */
  boolean loadsAlongside(long rdbBytes, long datasetBytes, SecondDatasetRoom room) {
    if (mode == DisklessLoad.DISABLED || (mode == DisklessLoad.ON_EMPTY_DB && keys > 0)) {
      return false;
    }
    long estimate = rdbBytes < 0 ? usedBytes : rdbBytes * MEMORY_PER_RDB_BYTE;
    return keys == 0 || room.hasRoomFor(datasetBytes < 0 ? estimate : datasetBytes);
  }
}
