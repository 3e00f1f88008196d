package dev.millrace.engine.cluster.state;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether this replica holds its master's data, and whether that master has lost it.
 *
 * <p>Owned by: executor thread.
 */
public final class MasterData {
  private static final Logger LOG = LoggerFactory.getLogger(MasterData.class);

  private enum State {
    /** The dataset may be another master's, so a full sync is expected. */
    UNSYNCED,
    HELD,
    /** Stays so, however many new keys the master gets. */
    LOST_BY_MASTER
  }

  private final Nodes nodes;
  private State state = State.UNSYNCED;

  MasterData(Nodes nodes) {
    this.nodes = nodes;
  }

  /** This node was given a master, whose dataset is to replace its own. */
  void reset() {
    state = State.UNSYNCED;
  }

  /** This replica's link is up, or it has loaded its dataset at the start. */
  void synced() {
    state = State.HELD;
  }

  /** Whether the dataset comes from the current master. */
  public boolean isHeld() {
    return state != State.UNSYNCED;
  }

  boolean isLostByMaster() {
    return state == State.LOST_BY_MASTER;
  }

  /** Records the outcome of a check of a master, and returns whether it has lost its data. */
  public boolean checked(String masterId, boolean isLost) {
    Node master = nodes.self().master();
    if (isLost && state == State.HELD && master != null && master.id().equals(masterId)) {
      LOG.warn("Master {} has restarted without its data; refusing its full sync", master);
      state = State.LOST_BY_MASTER;
    }
    return isLostByMaster();
  }
}
