package dev.millrace.engine.following;

import dev.millrace.engine.persistence.KeptLog;
import org.jspecify.annotations.Nullable;

/**
 * The link to the master that is followed now. What another one brings yet is of no use.
 *
 * <p>Owned by: executor thread; {@link #isSet} and {@link #isConnected} by any, who may hear of a
 * change a little later.
 */
public final class CurrentLink {
  private @Nullable MasterLink link;

  /** The link; null while no master is followed. */
  @Nullable MasterLink get() {
    return link;
  }

  /** Whether a master is followed. */
  public boolean isSet() {
    return link != null;
  }

  /** Whether one is followed that is connected. */
  public boolean isConnected() {
    MasterLink open = link;
    return open != null && open.isConnected();
  }

  /** Another one takes its place, or none. */
  void set(@Nullable MasterLink next) {
    link = next;
  }

  /** Whether that is still the one. */
  boolean is(MasterLink one) {
    return link == one;
  }

  /** Has the master know how far its stream is on disk, soon where it has asked. */
  void acknowledgeDurable(KeptLog log) {
    MasterLink open = link;
    if (open != null) {
      open.durable(log.durableOffset());
    }
  }

  /** Tells the master, soon, how far its stream was applied; and once more when that is on disk. */
  void acknowledge() {
    MasterLink open = link;
    if (open != null) {
      open.asked();
    }
  }
}
