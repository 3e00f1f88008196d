package dev.millrace.engine.following.link;

import dev.millrace.engine.core.ReplicaCondition;
import org.jspecify.annotations.Nullable;

/**
 * Holds the link to the current master. Data that arrives from an earlier link is ignored.
 *
 * <p>Owned by: executor thread. Any thread may call {@link #isSet} and {@link #isConnected}, but
 * may see a stale value.
 */
public final class CurrentLink {
  private final ReplicaCondition condition;
  private @Nullable MasterLink link;

  public CurrentLink(ReplicaCondition condition) {
    this.condition = condition;
  }

  /** The link, or null if this server has no master. */
  public @Nullable MasterLink get() {
    return link;
  }

  /** Whether this server has a master. */
  public boolean isSet() {
    return link != null;
  }

  /** Whether the master link is up and replication is not stuck. */
  public boolean isConnected() {
    MasterLink open = link;
    return open != null && open.isConnected() && !condition.isStuck();
  }

  /** Replaces the link; null means that there is no master. */
  public void set(@Nullable MasterLink next) {
    link = next;
    if (next != null) {
      condition.onMasterSet();
    }
  }

  /** Whether the given link is still the current one. */
  public boolean is(MasterLink candidate) {
    return link == candidate;
  }

  /**
   * Passes the AOF's fsynced offset to the master link, for the next REPLCONF ACK. That ACK is sent
   * at once if the master is waiting for this fsync.
   */
  public void acknowledgeDurable(long offset) {
    MasterLink open = link;
    if (open != null) {
      open.acks().durable(offset);
    }
  }

  /**
   * Schedules two REPLCONF ACKs: one now for the applied offset, and another once the AOF is
   * fsynced up to that offset.
   */
  public void acknowledge() {
    MasterLink open = link;
    if (open != null) {
      open.acks().onGetAck();
    }
  }
}
