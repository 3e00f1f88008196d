package dev.millrace.engine.following;

import dev.millrace.engine.following.link.ReplicaProgress;
import java.util.List;

/** The real {@link ReplicaProgress} of a consensus node, for a simulation. */
public final class AckSender {
  private final ReplicaProgress progress = new ReplicaProgress(() -> true);

  /** The stream contained REPLCONF GETACK. */
  public void asked() {
    progress.asked();
  }

  /** Ends an executor round, and returns whether an ACK is due. */
  public boolean advance(long applied, long durable) {
    boolean wasAsked = progress.applied(applied);
    return progress.durable(durable) || wasAsked;
  }

  /** The ACK command that would be sent. */
  public List<String> ack() {
    return List.of(progress.ack());
  }
}
