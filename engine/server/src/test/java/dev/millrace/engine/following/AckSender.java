package dev.millrace.engine.following;

import dev.millrace.engine.following.link.ReplicaProgress;
import java.util.List;

/** Lets a simulated consensus node use the real {@link ReplicaProgress} to produce its ACKs. */
public final class AckSender {
  private final ReplicaProgress progress = new ReplicaProgress(() -> true);

  /** Records that the master sent REPLCONF GETACK. */
  public void getackReceived() {
    progress.requestAck();
  }

  /**
   * Records the replica's applied offset and fsynced offset, as the executor does after each loop
   * iteration. Returns whether the replica should send an ACK now.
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
