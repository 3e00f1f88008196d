package dev.millrace.engine.persistence;

/** The life cycle of the AOF. {@link LogKeeper} owns it, and ARCHITECTURE.md has its table. */
public enum LogState {
  /** There is no AOF. */
  OFF,
  /** A thread creates an AOF without a base, in place of the one for replicas or of none. */
  STARTING,
  /** The journal writes, but a start would not read the AOF before its first base. */
  AWAITS_BASE,
  /** The journal writes, or waits for disk space or descriptors. */
  RUNNING,
  /** An I/O error has ended the journal, or has kept one from starting. */
  FAILED,
  /** The journal was stopped, because the AOF no longer leads to the dataset. */
  DETACHED,
  /** The link's thread replaces the AOF and the dataset: a full sync or a rollback. */
  SWITCHING,
  /** The snapshot thread replaces the AOF by a base of the dataset in memory. */
  RENEWING;

  /** Whether another thread is at work on the next AOF. */
  boolean isChanging() {
    return this == STARTING || this == SWITCHING || this == RENEWING;
  }

  boolean hasJournal() {
    return this == AWAITS_BASE || this == RUNNING;
  }

  boolean leadsTo(LogState next) {
    return switch (this) {
      case OFF -> next == RUNNING || next == STARTING || next == SWITCHING;
      case AWAITS_BASE, RUNNING -> next != OFF && next != AWAITS_BASE && next != RENEWING;
      case FAILED, DETACHED -> next.isChanging();
      case STARTING, SWITCHING, RENEWING -> !next.isChanging();
    };
  }
}
