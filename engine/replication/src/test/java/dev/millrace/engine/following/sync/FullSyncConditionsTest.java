package dev.millrace.engine.following.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.ReplicationSettings.DisklessLoad;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.memory.MemoryWatch;
import dev.millrace.engine.memory.SlabAllocator;
import org.junit.jupiter.api.Test;

/**
 * Tests how a replica chooses between two ways to load a full sync. It either keeps the old dataset
 * until the new one is loaded (swapdb), or discards the old dataset first and loads in place.
 */
class FullSyncConditionsTest {
  private static final long MB = 1 << 20;

  private long available = Long.MAX_VALUE;
  private final SecondDatasetRoom room = new SecondDatasetRoom(() -> available);

  private boolean keepsOldDataset(DisklessLoad mode, long keys, long datasetBytes) {
    return new FullSyncConditions(mode, keys, EvictionPolicy.NOEVICTION, true, null)
        .loadsAlongside(() -> datasetBytes, room);
  }

  @Test
  void theDisklessLoadSettingShouldDecideIfOldDataIsKeptDuringAFullSync() {
    assertThat(keepsOldDataset(DisklessLoad.DISABLED, 0, 1)).isFalse();
    assertThat(keepsOldDataset(DisklessLoad.ON_EMPTY_DB, 0, 1)).isTrue();
    assertThat(keepsOldDataset(DisklessLoad.ON_EMPTY_DB, 1, 1)).isFalse();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, 1)).isTrue();
  }

  @Test
  void theSizeInMemoryShouldDecideIfTwoDatasetsFit() {
    available = 100 * MB + SecondDatasetRoom.OVERHEAD_BYTES + SecondDatasetRoom.RESERVE_BYTES;
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, 100 * MB)).isTrue();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, 100 * MB + 1)).isFalse();
  }

  @Test
  void aTinyDatasetOrOneOfUnknownSizeShouldAlwaysBeTriedAlongside() {
    available = 0;
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, MB)).isTrue();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, SecondDatasetRoom.UNKNOWN)).isTrue();
  }

  @Test
  void aFullSyncShouldDiscardOldDataFirstIfThePreviousLoadRanOutOfMemory() {
    room.onOutOfMemory();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, 1)).isFalse();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 0, 1)).as("there is no other").isTrue();
    room.onLoadSucceeded();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, 1)).isTrue();
  }

  @Test
  void l5_anEmptyDatasetShouldNeverCauseAFlush() {
    room.onOutOfMemory();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, 0)).isTrue();
  }

  @Test
  void aLoadShouldStopWhenAnotherProgramTakesTheMemory() {
    available = 1000 * MB;
    assertThatThrownBy(() ->
            room.watch(
                () -> 0,
                () -> {
                  available = 50 * MB + SecondDatasetRoom.RESERVE_BYTES;
                  MemoryWatch.require(50 * MB + 1);
                  return true;
                }))
        .hasMessageContaining("not enough memory for two datasets");
    available = 1000 * MB;
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, 1)).as("the next attempt").isFalse();
  }

  @Test
  void tablesThatAreNotTouchedYetShouldCountAgainstALoad() {
    available = 100 * MB + SecondDatasetRoom.RESERVE_BYTES;
    try (SlabAllocator memory = new SlabAllocator()) {
      assertThatThrownBy(() ->
              room.watch(
                  memory::usedBytes,
                  () -> memory.allocateTable(64 * MB) + memory.allocateTable(64 * MB)))
          .isInstanceOf(MemoryWatch.NoRoomException.class);
      assertThat(memory.usedBytes()).isBetween(64 * MB, 65 * MB);
      memory.abandon();
    }
  }
}
