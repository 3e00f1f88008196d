package dev.millrace.engine.following;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.config.ReplicationSettings.DisklessLoad;
import dev.millrace.engine.keyspace.EvictionPolicy;
import org.jspecify.annotations.Nullable;

/**
 * The inputs that decide how a full sync is loaded, captured when the master announces it.
 *
 * @param mode {@code repl-diskless-load}
 * @param keys current number of keys
 * @param usedBytes memory used by those keys
 * @param policy the eviction policy, which determines how entries track access
 * @param sameHistory whether the live dataset is an earlier state of the incoming one
 * @param log the AOF that receives the new base, or null
 */
record CopyTerms(
    DisklessLoad mode,
    long keys,
    long usedBytes,
    EvictionPolicy policy,
    boolean sameHistory,
    @Nullable SegmentedLog log) {
  /** Estimated bytes of memory per RDB byte, assuming small, compressed keys. */
  private static final long MEMORY_PER_RDB_BYTE = 3;

  /**
   * Whether to load the new dataset alongside the current one.
   *
   * @param rdbBytes the RDB size, or -1 if unknown
   */
  boolean beside(long rdbBytes, SecondDatasetRoom room) {
    if (mode == DisklessLoad.DISABLED || (mode == DisklessLoad.ON_EMPTY_DB && keys > 0)) {
      return false;
    }
    return keys == 0 || room.suffices(rdbBytes < 0 ? usedBytes : rdbBytes * MEMORY_PER_RDB_BYTE);
  }
}
