package dev.millrace.aof.start;

import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.LedgerState;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.util.random.RandomGenerator;

/**
 * Decides under which replication IDs a recovered AOF continues (law L5).
 *
 * <p>Owned by: the thread that starts the server.
 *
 * @param now the wall clock's time
 */
record RecoveredIds(Ledger ledger, LedgerState state, long now, RandomGenerator random) {
  /**
   * Assigns a new replication ID to any AOF data past the ledger's final clean-shutdown record (law
   * L5). Such data means that the ledger lost its later records, so the real ID is unknown. Call
   * this before appending to the ledger, because a new record could hide the shutdown record.
   */
  void forkAtCleanStop(long end) {
    ReplicationHistory known = state.history();
    long stop = state.cleanStop();
    if (known != null && stop >= 0 && stop < end) {
      record(
          new LedgerRecord.HistoryChanged(
              stop, now, known.fork(ReplicationId.random(random), stop)));
    }
  }

  /**
   * Records the start, and returns the IDs under which the stream continues.
   *
   * @param keepsId whether the server has stopped cleanly, and starts as a replica
   */
  ReplicationHistory continueAt(long end, boolean lacksBase, boolean keepsId) throws IOException {
    ReplicationHistory before = state.history();
    if (keepsId && before != null) {
      ledger.append(new LedgerRecord.Started(end, now));
      return before;
    }
    // Switch to a new replication ID (law L5). Other servers may have more writes under the old ID:
    // a replica that received writes which we lost, or a server started from a copy of this AOF.
    // Replicas at or before this offset can still do a partial resync.
    ReplicationId id = ReplicationId.random(random);

    // If the AOF is empty, forget its old replication IDs. The server may load an RDB file next,
    // and that file's data was not written under those IDs.
    boolean isEmpty = lacksBase && end == 0;
    ReplicationHistory forked =
        before == null || isEmpty ? ReplicationHistory.startingWith(id) : before.fork(id, end);
    if (before == null && end > 0) {
      record(new LedgerRecord.IdsBegan(end, now));
    }
    // Record the new replication ID first, so that a crash in between cannot leave the old ID.
    ledger.append(new LedgerRecord.HistoryChanged(end, now, forked));
    ledger.append(new LedgerRecord.Started(end, now));
    // Even after a clean stop: a power failure could lose the ID but keep a later record, and new
    // writes would then count as those of the old ID.
    ledger.sync();
    return forked;
  }

  private void record(LedgerRecord record) {
    ledger.append(record);
    state.apply(record);
  }
}
