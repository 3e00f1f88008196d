package dev.millrace.engine.persistence.lifecycle;

/**
 * The states in the life cycle of the AOF. {@link AofLifeCycle} holds the current state, and the
 * package documentation lists the transitions.
 */
public enum LogState {
  /** There is no AOF. */
  OFF,
  /**
   * A background thread is creating a new AOF, which has no base snapshot yet. The server may
   * already have an AOF that only serves replicas; the new AOF then replaces that one.
   */
  STARTING,
  /** The AOF is being written, but has no base snapshot yet, so a restart would not load it. */
  AWAITS_BASE,
  /** The journal thread is writing the AOF, or is waiting for disk space or file descriptors. */
  RUNNING,
  /** The AOF is not being written, because an I/O error occurred while writing or starting it. */
  FAILED,
  /** AOF writes were stopped, because replaying the AOF would no longer reproduce the dataset. */
  DETACHED,
  /**
   * The master-link thread is replacing both the AOF and the dataset, in a full sync or a rollback.
   */
  SWITCHING,
  /** The snapshot thread is replacing the AOF with a base snapshot of the in-memory dataset. */
  RENEWING,
  /** The master-link thread is deleting an AOF that only served replicas, to free its space. */
  DELETING;

  /** Whether a background thread is creating, replacing or deleting the AOF. */
  public boolean isChanging() {
    return this == STARTING || this == SWITCHING || this == RENEWING || this == DELETING;
  }

  public boolean hasJournal() {
    return this == AWAITS_BASE || this == RUNNING;
  }

  boolean canTransitionTo(LogState next) {
    return switch (this) {
      case OFF -> next == RUNNING || next == STARTING || next == SWITCHING;
      case AWAITS_BASE, RUNNING -> next != OFF && next != AWAITS_BASE && next != RENEWING;
      case FAILED, DETACHED -> next.isChanging();
      case STARTING, SWITCHING, RENEWING, DELETING -> !next.isChanging();
    };
  }
}
