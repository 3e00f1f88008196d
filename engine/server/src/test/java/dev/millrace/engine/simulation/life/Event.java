package dev.millrace.engine.simulation.life;

/** What may happen while a node is away. */
enum Event {
  /** A planned failover to any replica. */
  FAILOVER,
  /** A planned failover to the first node that was the master in this absence. */
  FAILBACK,
  /** The master is killed, and returns after a failover. */
  CRASH,
  /** As {@link #CRASH}, but it returns only after the retention has passed. */
  LONG_CRASH,
  /** The master is killed, and restarts at once without its data. */
  EMPTY_MASTER,
  MASTER_RESTART,
  REPLICA_RESTART,
  /** A new, empty node takes the address of a replica. */
  REPLACEMENT,
  /** All arbiters restart, so that none remembers more than its disk does. */
  ARBITER_RESTART,
  /** No running node can serve what was written before. */
  RETENTION,
  /** A replica restarts and loads for longer than a failover takes. Its master may crash then. */
  SLOW_LOAD,
  /** The master is replaced, and returns to a volume with no room for two copies of its data. */
  SMALL_VOLUME,
  /** More is written than the default retention holds, and only then a base. */
  PEAK,
  GROWTH,
  /** Clients delete most keys. */
  DRAIN,
  /** Most keys expire. */
  EXPIRY,
  FLUSH;

  boolean needsReplica() {
    return switch (this) {
      case FAILOVER,
          FAILBACK,
          CRASH,
          LONG_CRASH,
          EMPTY_MASTER,
          REPLICA_RESTART,
          REPLACEMENT,
          SLOW_LOAD,
          SMALL_VOLUME ->
          true;
      case MASTER_RESTART, ARBITER_RESTART, RETENTION, PEAK, GROWTH, DRAIN, EXPIRY, FLUSH -> false;
    };
  }

  boolean passesRetention() {
    return this == RETENTION || this == LONG_CRASH || this == SMALL_VOLUME;
  }
}
