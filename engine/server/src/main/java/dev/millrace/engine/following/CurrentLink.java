package dev.millrace.engine.following;

import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.persistence.KeptLog;
import org.jspecify.annotations.Nullable;

/**
 * The link to the current master. Whatever an earlier link still delivers is ignored.
 *
 * <p>Owned by: executor thread; {@link #isSet} and {@link #isConnected} by any, which may see a
 * change a little later.
 */
public final class CurrentLink {
  private final ReplicaCondition condition;
  private @Nullable MasterLink link;

  public CurrentLink(ReplicaCondition condition) {
    this.condition = condition;
  }

  /** The link; null while no master is followed. */
  @Nullable MasterLink get() {
    return link;
  }

  /** Whether a master is followed. */
  public boolean isSet() {
    return link != null;
  }

  /** Whether one is followed that is connected, and whose stream can be applied. */
  public boolean isConnected() {
    MasterLink open = link;
    return open != null && open.isConnected() && !condition.isStuck();
  }

  /** Replaces the link; null when no master is followed any more. */
  void set(@Nullable MasterLink next) {
    link = next;
    if (next != null) {
      condition.following();
    }
  }

  /** Whether that is still the one. */
  boolean is(MasterLink one) {
    return link == one;
  }

  /** Has the master know how far its stream is on disk, soon where it has asked. */
  void acknowledgeDurable(KeptLog log) {
    MasterLink open = link;
    if (open != null) {
      open.acks().durable(log.durableOffset());
    }
  }

  /** Tells the master, soon, how far its stream was applied; and once more when that is on disk. */
  void acknowledge() {
    MasterLink open = link;
    if (open != null) {
      open.acks().asked();
    }
  }
}
