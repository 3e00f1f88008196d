package dev.millrace.engine.cluster.migration;

/**
 * The state of an import, as the target sees it.
 *
 * <pre>
 *   COPYING      the source's RDB is read, and the keys of the slots are created here
 *      │
 *   FOLLOWING    the source's writes are applied here, until this node and its replicas have
 *      │  ▲      caught up
 *      │  └── the source refused to pause writes, or the pause was too short
 *   TAKING_OVER  writes are paused, and ownership passes to this node (see Handoffs)
 *      │
 *   COMPLETED    this node owns the slots, and the source has confirmed it
 *
 *   FAILED, CANCELED   from any state before COMPLETED: the copied keys are deleted
 * </pre>
 *
 * <p>After a lost connection or a failover of the source the import continues by a partial resync
 * if it can, and returns to COPYING otherwise.
 */
enum Stage {
  COPYING("copying"),
  FOLLOWING("following"),
  TAKING_OVER("taking-over"),
  COMPLETED("completed"),
  FAILED("failed"),
  CANCELED("canceled");

  private final String label;

  Stage(String label) {
    this.label = label;
  }

  /** The name shown by CLUSTER MIGRATION STATUS. */
  String label() {
    return label;
  }

  /** Whether this is a terminal stage. */
  boolean isOver() {
    return this == COMPLETED || this == FAILED || this == CANCELED;
  }
}
