package dev.millrace.engine.cluster.state.simulated;

/**
 * Bugs that can be injected into the simulation to verify that the invariant checks detect them.
 */
enum Mistake {
  NONE(Trouble.ANY, ""),

  /** The disk acknowledges writes early, so votes are sent before they are persisted. */
  HASTY_DISK(Trouble.ELECTIONS, " votes for "),

  /** The disk acknowledges writes that it never persists. */
  FORGETFUL_DISK(Trouble.MOVED_SLOTS, "No agreement: "),

  /** Every PONG from a master counts as a vote, so a minority can elect a replica. */
  GENEROUS_WIRE(Trouble.ANY, " is elected "),

  /** Masters do not detect config epoch collisions. */
  EPOCH_BLINDNESS(Trouble.ANY, " has the same epoch as "),

  /** Slot claims with a stale epoch are accepted. */
  CREDULITY(Trouble.ANY, "No agreement: "),

  /** A master keeps accepting writes during a manual failover. */
  DEAF_MASTER(Trouble.HANDOVER, " by agreement, and has only write "),

  /** A replica falsely reports that it has caught up. */
  BOASTFUL_REPLICA(Trouble.HANDOVER, " by agreement, and has only write ");

  /** The scenario that exposes this bug. */
  final Trouble scenario;

  /** A substring of the expected failure message. */
  final String expectedMessage;

  Mistake(Trouble scenario, String expectedMessage) {
    this.scenario = scenario;
    this.expectedMessage = expectedMessage;
  }
}
