package dev.millrace.engine.cluster.state.simulated;

/** The fault scenario of a run. */
enum Trouble {
  ANY,

  /** Several elections run at once, and masters crash right after they vote. */
  ELECTIONS,

  /** A manual failover of a live master. */
  HANDOVER,

  /** Slot migrations. */
  MOVED_SLOTS;

  /**
   * Picks the scenario for a seed. Even seeds get {@code ANY}; odd seeds cycle through all
   * scenarios.
   */
  static Trouble of(long seed) {
    return seed % 2 == 0 ? ANY : values()[(int) (seed / 2 % values().length)];
  }
}
