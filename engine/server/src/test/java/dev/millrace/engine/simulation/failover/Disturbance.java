package dev.millrace.engine.simulation.failover;

/** How much may go wrong during a failover, which determines how long it may take. */
public enum Disturbance {
  /** Nothing hinders the first election. */
  NONE,
  /** Elections may fail and be repeated. */
  ELECTIONS,
  /** Any server may also suffer any fault, so asynchronous replication may lose writes. */
  RANDOM_FAULTS
}
