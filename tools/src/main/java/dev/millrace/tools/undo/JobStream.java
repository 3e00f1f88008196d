package dev.millrace.tools.undo;

import dev.millrace.engine.offline.StreamChanges.Change;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.StreamRange;
import java.util.ArrayList;
import java.util.List;

/**
 * One branch of one shard, and where the job is in it. A server's AOF has only one.
 *
 * <p>Owned by: one thread.
 */
final class JobStream {
  /**
   * A selected FLUSHDB or FLUSHALL.
   *
   * @param database negative for all
   */
  record Flush(long unit, long offset, long end, int database) {}

  /** The selected period, which may be empty. */
  final StreamRange period;

  final List<Flush> flushes = new ArrayList<>();

  /** The number of selected commands. */
  long commands;

  /** The start of the first unit with a selected command, and the end of the last. */
  long start;

  long end;

  /** The offset at which a later branch diverged. The master has lost the writes from there on. */
  long lostFrom = Long.MAX_VALUE;

  /** Whether a later branch began with a full sync, so that any write may have been lost. */
  boolean wasReplaced;

  JobStream(StreamRange period) {
    this.period = period;
  }

  /** Takes note of the later branches of the same shard, oldest first. */
  void noteSuccessor(JobStream later) {
    wasReplaced |= later.branch().beganWithFullSync();
    lostFrom = wasReplaced ? lostFrom : Math.min(lostFrom, later.branch().resumedAt());
  }

  Branch branch() {
    return period.branch();
  }

  boolean isInPeriod(Change change) {
    return change.offset() >= period.from() && change.end() <= period.to();
  }

  boolean isOfSameShard(JobStream other) {
    return branch().shard().equals(other.branch().shard());
  }

  /** Whether this is a later branch of the same shard. */
  boolean continues(JobStream other) {
    return isOfSameShard(other) && branch().identity() > other.branch().identity();
  }

  /** The conflict of a key that belongs to another stream, and is in this one too. */
  Conflict sharesKey() {
    return new Conflict(Conflict.Kind.SEVERAL_STREAMS, branch().address());
  }
}
