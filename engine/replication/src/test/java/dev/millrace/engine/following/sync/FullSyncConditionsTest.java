package dev.millrace.engine.following.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.ReplicationSettings.DisklessLoad;
import dev.millrace.engine.keyspace.EvictionPolicy;
import org.junit.jupiter.api.Test;

/**
 * Tests how a replica chooses between two ways to load a full sync. It either keeps the old dataset
 * until the new one is loaded (swapdb), or discards the old dataset first and loads in place.
 */
class FullSyncConditionsTest {
  private static final long USED = 1 << 30;
  private static final long UNKNOWN = -1;

  private long available = Long.MAX_VALUE;
  private final SecondDatasetRoom room = new SecondDatasetRoom(() -> available);

  private boolean keepsOldDataset(DisklessLoad mode, long keys, long rdbBytes) {
    return new FullSyncConditions(mode, keys, USED, EvictionPolicy.NOEVICTION, true, null)
        .loadsAlongside(rdbBytes, -1, room);
  }

  @Test
  void theDisklessLoadSettingShouldDecideIfOldDataIsKeptDuringAFullSync() {
    assertThat(keepsOldDataset(DisklessLoad.DISABLED, 0, 1)).isFalse();
    assertThat(keepsOldDataset(DisklessLoad.ON_EMPTY_DB, 0, 1)).isTrue();
    assertThat(keepsOldDataset(DisklessLoad.ON_EMPTY_DB, 1, 1)).isFalse();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, 1)).isTrue();
  }

  @Test
  void theMemoryThatTheMasterAnnouncesShouldDecideIfTwoDatasetsFit() {
    FullSyncConditions terms =
        new FullSyncConditions(DisklessLoad.SWAPDB, 1, USED, EvictionPolicy.NOEVICTION, true, null);
    available = 1000 + SecondDatasetRoom.RESERVE_BYTES;
    assertThat(terms.loadsAlongside(UNKNOWN, 1000, room)).isTrue();
    assertThat(terms.loadsAlongside(UNKNOWN, 1001, room)).isFalse();
  }

  @Test
  void shouldLoadInPlaceWhenTwoDatasetsDoNotFitInMemory() {
    long rdbBytes = 100L << 20;
    available = 3 * rdbBytes + SecondDatasetRoom.RESERVE_BYTES;
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, rdbBytes)).isTrue();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, rdbBytes + 1)).isFalse();
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, UNKNOWN))
        .as("as large as ours, then")
        .isFalse();
    available = USED + SecondDatasetRoom.RESERVE_BYTES;
    assertThat(keepsOldDataset(DisklessLoad.SWAPDB, 1, UNKNOWN)).isTrue();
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
  void shouldAbortTheLoadWhenOnlyReservedMemoryIsLeft() {
    available = SecondDatasetRoom.RESERVE_BYTES + 1;
    assertThat(room.hasRoomLeft()).isTrue();
    available--;
    assertThat(room.hasRoomLeft()).isFalse();
  }
}
