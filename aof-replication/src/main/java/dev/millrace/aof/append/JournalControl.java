package dev.millrace.aof.append;

import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncEnd;
import dev.millrace.backlog.ReplicationHistory;
import org.jspecify.annotations.Nullable;

/** What the {@link Journal} does once it has written the stream up to an event's offset. */
public sealed interface JournalControl {
  JournalControl ROLL = new Roll(false);
  JournalControl ROLL_FOR_SIZE = new Roll(true);

  /**
   * Begins a new segment.
   *
   * @param isForSize whether only the size asks for it, so that the open segment may go on if no
   *     file can be opened
   */
  record Roll(boolean isForSize) implements JournalControl {}

  /** Records that the replication ID changes. */
  record ChangeHistory(ReplicationHistory history) implements JournalControl {}

  /** Fsyncs, and then calls the listener once, if there is one. */
  record Fsync(@Nullable DurableListener listener) implements JournalControl {}

  /** Applies changed settings. */
  record Configure(LogOptions options) implements JournalControl {}

  /** Records the beginning of a resync in the ledger. */
  record ResyncDecided(ResyncDecision decision) implements JournalControl {}

  /** Records the outcome of a resync in the ledger. */
  record ResyncEnded(ResyncEnd end) implements JournalControl {}

  /** Stops this journal only. A replacement may receive what was meant for one that has failed. */
  record Stop(@Nullable Journal journal) implements JournalControl {}
}
