package dev.millrace.engine.sentinel.watch.simulated;

/**
 * Bugs that can be injected into the simulation to verify that the invariant checks detect them.
 */
enum Mistake {
  NONE,

  /** A Sentinel's disk acknowledges writes that a crash then loses. */
  FORGETFUL_DISK,

  /** A Sentinel votes for every candidate. */
  OBLIGING_VOTER,

  /** Every is-master-down-by-addr reply is altered to report the master as down. */
  PESSIMISTIC_WIRE,

  /** Servers acknowledge REPLICAOF host port but ignore it. */
  DEAF_SERVER
}
