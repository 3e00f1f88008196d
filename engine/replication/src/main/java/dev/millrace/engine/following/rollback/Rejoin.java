package dev.millrace.engine.following.rollback;

import dev.millrace.backlog.DivergencePoint;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.MasterLink.Position;
import dev.millrace.engine.memory.MemoryWatch;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries to avoid a full sync with a new master, by comparing its replication history with ours.
 * After a failover, this server may have writes that the new master lacks. This server then rolls
 * back to the divergence point, and requests a partial resync from there. If it cannot roll back,
 * it needs a full sync.
 *
 * <p>Owned by: the master link thread.
 */
public final class Rejoin {
  private static final Logger LOG = LoggerFactory.getLogger(Rejoin.class);

  private final ExecutorCalls executor;
  private final Supplier<ReplicationHistory> history;
  private final Rollback rollback;
  // The point that the last rollback failed to reach, if any.
  private volatile @Nullable DivergencePoint failedTarget;

  /**
   * Creates the instance.
   *
   * @param history supplies our replication IDs; called on the executor thread
   */
  public Rejoin(ExecutorCalls executor, Supplier<ReplicationHistory> history, Rollback rollback) {
    this.executor = executor;
    this.history = history;
    this.rollback = rollback;
  }

  /**
   * Chooses the replication ID and offset to request in PSYNC. Rolls this server back first if
   * necessary.
   *
   * @param local our current position
   * @return the position to request, which is our current one if there is no better one; null to
   *     retry later
   */
  public @Nullable Position choosePosition(
      MasterLink link, Position local, MasterHistory masterHistory) throws InterruptedException {
    ReplicationHistory ours = executor.call(history);
    DivergencePoint fork =
        DivergencePoint.of(ours, local.offset(), masterHistory.history(), masterHistory.offset());
    if (fork == null) {
      return local;
    }
    if (fork.offset() == local.offset()) {
      return new Position(fork.id(), local.offset(), false);
    }
    if (fork.offset() == masterHistory.offset() && fork.id().equals(masterHistory.history().id())) {
      return onMasterBehind(local, masterHistory);
    }
    if (fork.equals(failedTarget)) {
      return local;
    }
    if (fork.offset() < masterHistory.oldestOffset()) {
      LOG.warn(
          "this server diverged from its master at offset {}, and the master no longer"
              + " has the replication stream from there: a full sync is needed",
          fork.offset());
      return local;
    }
    try {
      long offset = rollback.run(link, fork);
      failedTarget = null;
      return new Position(fork.id(), offset, false);
    } catch (MemoryWatch.NoRoomException e) {
      LOG.warn("the rollback to offset {} has stopped: {}", fork.offset(), e.getMessage());
      return null;
    } catch (IOException | RuntimeException e) {
      // Remember that the rollback to this point failed, so that we do not try it again. If the
      // link was closed, however, the rollback was only interrupted, and a later link may retry it.
      failedTarget = link.isClosed() ? null : fork;
      LOG.warn(
          "this server diverged from its master at offset {} and cannot roll back, so"
              + " a full sync is needed: {}",
          fork.offset(),
          e.getMessage());
      return local;
    }
  }

  /**
   * Handles a master that has the same replication history as we do, but a lower offset. If the
   * master is itself a replica, it may just be lagging, so this returns null to retry later.
   */
  private static @Nullable Position onMasterBehind(Position local, MasterHistory masterHistory) {
    if (!masterHistory.isReplica()) {
      // The master has lost its latest writes but kept its replication ID. Send PSYNC now, while
      // the master can still see that we are ahead. Later, new writes would raise its offset to
      // ours and hide the difference.
      return local;
    }
    LOG.info(
        "the master, itself a replica, is at offset {} and this server at {}: retrying",
        masterHistory.offset(),
        local.offset());
    return null;
  }
}
