package dev.millrace.engine.following;

import dev.millrace.engine.following.link.ReplicaProgress;
import java.util.List;

/**
 * Produces the REPLCONF ACK commands of a replica in the consensus simulation. It delegates to
 * {@link ReplicaProgress}, the class that real replicas use.
 */
public final class AckSender {
  private final ReplicaProgress progress = new ReplicaProgress(() -> true);

  /** Records that the master sent REPLCONF GETACK. */
  public void getackReceived() {
    progress.requestAck();
  }

  /**
   * Records the offsets up to which the replica has applied and fsynced the replication stream. A
   * real server records them after each iteration of its executor loop.
   *
   * @return whether the replica should send an ACK now
   */
  public boolean advance(long applied, long durable) {
    boolean ackRequested = progress.applied(applied);
    return progress.durable(durable) || ackRequested;
  }

  /** Returns the REPLCONF ACK command that the replica would send now. */
  public List<String> ack() {
    return List.of(progress.ack());
  }
}
