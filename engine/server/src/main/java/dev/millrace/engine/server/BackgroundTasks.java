package dev.millrace.engine.server;

import dev.millrace.engine.core.Defragmentation;
import dev.millrace.engine.core.ExpirySearch;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.pipeline.OccasionalSlice;
import dev.millrace.engine.pipeline.Share;
import dev.millrace.engine.pipeline.Slice;
import dev.millrace.engine.pipeline.Slices;
import dev.millrace.engine.pipeline.Slices.Task;
import dev.millrace.engine.replication.resync.FullSyncs;
import java.util.List;

/**
 * Every background task of the executor, with its share of the time while clients are busy. {@link
 * Slices} applies the shares, and docs/reference/production.md shows them to operators.
 */
final class BackgroundTasks {
  private static final double HALF = 1.0 / 2;
  private static final double QUARTER = 1.0 / 4;
  private static final double SIXTEENTH = 1.0 / 16;

  private BackgroundTasks() {}

  /** The tasks, in the order of their steps. */
  static List<Task> of(
      Subsystems server, Housekeeping housekeeping, ExpirySearch expiry, Defragmentation defrag) {
    Keyspace keyspace = server.core().dataset().keyspace;
    Storage storage = server.storage();
    Snapshots snapshots = storage.snapshots();
    FullSyncs fullSyncs = server.master().fullSyncs();
    Slice rehashing = new OccasionalSlice(_ -> keyspace.rehashSlice(Slice.STEP_NANOS / 2));
    // During a snapshot, freeing a flushed database first queues its unsaved keys for the snapshot
    // thread. So it pauses while that queue is long.
    Slice freeing = _ -> !snapshots.isAboveSoftLimit() && keyspace.lazyFreeSlice(Slice.STEP_NANOS);
    Share ofSnapshot =
        () -> fullSyncs.awaitsSnapshot() || !storage.isSnapshotRoutine() ? HALF : SIXTEENTH;
    return List.of(
        new Task(snapshots, ofSnapshot),
        // These four only start snapshots. Waiting full syncs have priority over queued saves.
        new Task(storage.aofChanges(), Share.of(SIXTEENTH)),
        new Task(fullSyncs, Share.of(SIXTEENTH)),
        new Task(storage.waitingWork(), Share.of(SIXTEENTH)),
        new Task(storage.spaceWatch(), Share.of(SIXTEENTH)),
        // It drops tracked keys beyond tracking-table-max-keys, and frees flushed tables.
        new Task(server.clients().tracking(), Share.firm(QUARTER)),
        // A quarter or more, by active-expire-effort and by how many keys have expired.
        new Task(housekeeping.unlessPaused(expiry), expiry),
        new Task(server.limits().keyEviction(), Share.firm(HALF)),
        new Task(rehashing, Share.of(QUARTER)),
        // Commands that allocate also free garbage, which is what bounds it (LazyFree).
        new Task(freeing, Share.firm(QUARTER)),
        // From active-defrag-cycle-min to active-defrag-cycle-max, and more beyond maxmemory.
        new Task(housekeeping.unlessPaused(defrag), defrag));
  }
}
