package dev.millrace.engine.simulation.failover;

/** The outline of a failure. {@link Incidents} draws its details. */
public enum Incident {
  /** The master fails, perhaps while a replica or an arbiter is away. */
  LOST_MASTER(1),
  /** The master fails while one replica catches up slowly and the others are current. */
  CATCH_UP(3),
  /** The master fails while all replicas catch up, with data that is recent enough. */
  CATCH_UP_WITHIN_LIMIT(1),
  /** The master fails while all replicas catch up, with data that is too old. */
  CATCH_UP_BEYOND_LIMIT(1),
  /** All replicas return after the master has failed, with data that is recent enough. */
  ABSENCE_WITHIN_LIMIT(1),
  /** All replicas return after the master has failed, with data that is too old. */
  ABSENCE_BEYOND_LIMIT(1),
  /** The master fails long after its replicas, but not the arbiters, have lost sight of it. */
  NO_ROUTE(1),
  /** The new master fails too, before a replica that was frozen has reached it. */
  LOST_SUCCESSOR(2),
  /** The new master fails too, before a replica that was down or partitioned has reached it. */
  MISSED_FAILOVER(2),
  /** A replica that has evicted keys is promoted, and later restarts. */
  EVICTION(1),
  /** A replica is promoted after its evictions have made commands of the master fail. */
  EVICTION_OF_NEEDED_KEYS(1),
  /** The replicas fail with the master, and return much later. */
  LATE_REPLICAS(1),
  /** The arbiters' clocks jump as the master fails, so Sentinels wait beyond the age limit. */
  CLOCK_JUMP(1),
  /** Only a replica survives that has lost its data. */
  EMPTY_SURVIVOR(1),
  /** Only a replica survives whose configuration forbids a promotion. */
  EXCLUDED_SURVIVOR(1),
  /** A former master returns when all other members have failed. */
  FORMER_MASTER(1),
  /** An operator requests a planned failover. */
  HANDOVER(1),
  /** An operator requests a planned failover while all replicas are stale. */
  STALE_HANDOVER(1),
  /** The master restarts at once, with or without its data. */
  RESTART(1),
  /** Several random faults overlap. */
  CHAOS(1),
  /** The new master outlives the age limit, while a replica stays in sync with the former one. */
  MINORITY_REPLICA(2);

  final int replicasMin;

  Incident(int replicasMin) {
    this.replicasMin = replicasMin;
  }
}
