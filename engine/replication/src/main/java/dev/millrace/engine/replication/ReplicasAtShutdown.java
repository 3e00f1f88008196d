package dev.millrace.engine.replication;

import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.Replicas;
import dev.millrace.engine.replication.resync.Consensus;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether the replicas have caught up during a shutdown.
 *
 * <p>Owned by: executor thread.
 */
public final class ReplicasAtShutdown {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicasAtShutdown.class);

  private final Replicas replicas;
  private final LongSupplier streamEnd;
  private final Supplier<Consensus> consensus;
  private final BooleanSupplier isFailingOver;

  /**
   * Creates the tracker.
   *
   * @param streamEnd the offset that the replicas must acknowledge
   * @param isFailingOver whether a FAILOVER is in progress, during which an exit would leave no
   *     master
   */
  public ReplicasAtShutdown(
      Replicas replicas,
      LongSupplier streamEnd,
      Supplier<Consensus> consensus,
      BooleanSupplier isFailingOver) {
    this.replicas = replicas;
    this.streamEnd = streamEnd;
    this.consensus = consensus;
    this.isFailingOver = isFailingOver;
  }

  /** Starts leaving the consensus group, at the beginning of a graceful shutdown. */
  public void leave() {
    consensus.get().leave();
  }

  /** The shutdown was cancelled. */
  public void cancelLeave() {
    consensus.get().cancelLeave();
  }

  /**
   * Whether every replica has acknowledged the whole stream. Returns false during a FAILOVER, and
   * while this server is still leaving its consensus group.
   */
  public boolean haveAllCaughtUp() {
    long offset = streamEnd.getAsLong();
    for (Replica replica : replicas.attached()) {
      if (replica.ackOffset() != offset) {
        return false;
      }
    }
    return consensus.get().hasLeft() && !isFailingOver.getAsBoolean();
  }

  /** Logs the lagging replicas and the number that are in sync. */
  public void logStatus() {
    long offset = streamEnd.getAsLong();
    int all = 0;
    int inSync = 0;
    for (Replica replica : replicas.attached()) {
      all++;
      if (replica.ackOffset() == offset) {
        inSync++;
      } else {
        LOG.warn(
            "Lagging replica {}:{} reported offset {} behind master, state={}",
            replica.address(),
            replica.options().listeningPort(),
            offset - replica.ackOffset(),
            replica.state().label());
      }
    }
    if (isFailingOver.getAsBoolean()) {
      LOG.warn("Shutting down before the FAILOVER has completed: check that there is a master.");
    }
    if (all > 0) {
      LOG.info("{} of {} replicas are in sync when shutting down.", inSync, all);
    }
  }
}
