package dev.millrace.engine.changes;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.replication.resync.ReplicaLinks;

/**
 * The part of a replica's AOF that cannot be read after a return with the base first: the missed
 * range, and all that precedes it. Readers wait for it while the replica is expected to fetch it.
 *
 * <p>Threads: the executor calls {@link #observe}; any thread may call the other methods.
 */
final class Gap {
  /** The request needs changes that are being fetched: run it again later. */
  static final class AwaitedException extends Exception {
    private static final long serialVersionUID = 1;
  }

  private final ReplicaLinks replication;

  // Not its opposite, because the AOF has a new gap before the executor sees it.
  private volatile boolean isAbandoned;
  private volatile long fetchedUpTo;

  Gap(ReplicaLinks replication) {
    this.replication = replication;
  }

  /** Call in every round of the executor, because a short gap soon closes. */
  void observe() {
    SegmentedLog log = replication.segments();
    boolean isGivenUp = false;
    if (log != null) {
      long start = log.oldestOffset();
      long end = log.retention().firstOffset();
      if (start < end) {
        fetchedUpTo = Math.max(fetchedUpTo, end);
        // The fetch or retention may have moved an end meanwhile.
        isGivenUp =
            !replication.gapReaders().isAwaited(start)
                && log.oldestOffset() == start
                && log.retention().firstOffset() == end;
      }
    }
    if (isAbandoned != isGivenUp) {
      isAbandoned = isGivenUp;
    }
  }

  /** Changes before this offset may have arrived after later ones. */
  long fetchedUpTo() {
    return fetchedUpTo;
  }

  /** Whether a complete fetch would make this offset readable. */
  boolean contains(long offset) {
    SegmentedLog log = replication.segments();
    // The two starts differ while the AOF changes, in either direction.
    return log != null
        && !log.gaps().isEmpty()
        && offset >= log.oldestOffset()
        && offset < Math.max(log.retention().firstOffset(), log.held().start());
  }

  boolean isAwaited(long offset) {
    return !isAbandoned && contains(offset);
  }

  /** Throws if the offset {@link #isAwaited}. */
  void await(long offset) throws AwaitedException {
    if (isAwaited(offset)) {
      throw new AwaitedException();
    }
  }
}
