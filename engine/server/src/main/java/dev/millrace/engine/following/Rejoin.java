package dev.millrace.engine.following;

import dev.millrace.backlog.ForkPoint;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.MasterLink.Position;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares our stream with that of the master that is about to be followed, and sees to it that it
 * can be continued: an old master, or a replica that was ahead of its promoted sibling, goes back
 * to where they part. What cannot be so is a full copy.
 *
 * <p>Owned by: the link's thread.
 */
final class Rejoin {
  private static final Logger LOG = LoggerFactory.getLogger(Rejoin.class);

  private final ExecutorCalls executor;
  private final Supplier<ReplicationHistory> history;
  private final Rollback rollback;
  // What the master said last, and a fork that could not be reached.
  private volatile @Nullable MasterHistory master;
  private volatile @Nullable ForkPoint missed;

  /**
   * No master has been met.
   *
   * @param history the IDs of our stream; asked on the executor's thread
   */
  Rejoin(ExecutorCalls executor, Supplier<ReplicationHistory> history, Rollback rollback) {
    this.executor = executor;
    this.history = history;
    this.rollback = rollback;
  }

  /**
   * What is to be asked for.
   *
   * @param here where our stream stands
   * @return {@code here} when there is nothing better; null when the master is to be asked later
   */
  @Nullable Position meet(MasterLink link, Position here, MasterHistory past)
      throws InterruptedException {
    master = past;
    ReplicationHistory ours = executor.call(history);
    ForkPoint fork = ForkPoint.of(ours, here.offset(), past.history(), past.offset());
    if (fork == null) {
      return here;
    }
    if (fork.offset() == here.offset()) {
      return new Position(fork.id(), here.offset(), false);
    }
    if (fork.offset() == past.offset() && fork.id().equals(past.history().id())) {
      return behind(here, past);
    }
    if (fork.equals(missed)) {
      return here;
    }
    if (fork.offset() < past.heldFrom()) {
      LOG.warn(
          "this server diverged from its master at offset {}, and the master no longer"
              + " has the replication stream from there: a full sync is needed",
          fork.offset());
      return here;
    }
    try {
      long offset = rollback.run(link, fork);
      missed = null;
      return new Position(fork.id(), offset, false);
    } catch (IOException | RuntimeException e) {
      // Another link may go there that is not given up.
      missed = link.isClosed() ? null : fork;
      LOG.warn(
          "this server diverged from its master at offset {} and cannot roll back, so"
              + " a full sync is needed: {}",
          fork.offset(),
          e.getMessage());
      return here;
    }
  }

  /** It has the same stream, and less of it: nothing has parted. */
  private static @Nullable Position behind(Position here, MasterHistory past) {
    if (!past.isReplica()) {
      // A master that has lost an end of its own without telling so: who knows what it wrote since.
      return here;
    }
    LOG.info(
        "the master, itself a replica, is at offset {} and this server at {}: retrying",
        past.offset(),
        here.offset());
    return null;
  }

  /** What a master continues that now goes under this ID, as far as it has told. Any thread. */
  ReplicationHistory historyOf(ReplicationId id) {
    MasterHistory told = master;
    return told != null && told.history().id().equals(id)
        ? told.history()
        : ReplicationHistory.ofMaster(id);
  }
}
