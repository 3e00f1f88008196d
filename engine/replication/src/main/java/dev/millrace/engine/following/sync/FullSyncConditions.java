package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.config.ReplicationSettings.DisklessLoad;
import dev.millrace.engine.keyspace.EvictionPolicy;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The server state that decides how a full sync is loaded. It is captured when the master announces
 * the sync.
 *
 * @param mode {@code repl-diskless-load}
 * @param keys the current number of keys
 * @param policy the eviction policy, which determines how key accesses are tracked
 * @param sameHistory whether the live dataset is an earlier state of the incoming one
 * @param log the AOF in which the RDB will be stored as a base snapshot, or null
 */
record FullSyncConditions(
    DisklessLoad mode,
    long keys,
    EvictionPolicy policy,
    boolean sameHistory,
    @Nullable SegmentedLog log) {
  /**
   * Whether to load the new dataset alongside the current one.
   *
   * @param datasetBytes supplies the memory that the new dataset takes, if that matters
   */
  boolean loadsAlongside(LongSupplier datasetBytes, SecondDatasetRoom room) {
    if (mode == DisklessLoad.DISABLED || (mode == DisklessLoad.ON_EMPTY_DB && keys > 0)) {
      return false;
    }
    return hasRoom(datasetBytes, room);
  }

  /** Whether memory allows what {@link #loadsAlongside} asks, whatever the mode. */
  boolean hasRoom(LongSupplier datasetBytes, SecondDatasetRoom room) {
    return keys == 0 || room.hasRoomFor(datasetBytes.getAsLong());
  }
}
