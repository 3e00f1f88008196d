package dev.millrace.engine.cluster.state;

/**
 * Three consecutive config epochs for one handoff. They are used only after a majority of the
 * masters has heard of them, so every later election has a greater one. Otherwise a master that is
 * partitioned during a handoff could return with a greater epoch than the replica that has replaced
 * it, and take all its slots back with old data.
 */
final class EpochReservation {
  /** The target claims the slots with this epoch. */
  final long claim;

  private final Knowledge known;
  private final RollCall masters;

  EpochReservation(Knowledge known, Sender sender) {
    this.known = known;
    masters = new RollCall(sender);
    claim = known.currentEpoch + 1;
    known.heardOf(override(claim));
  }

  /** The source keeps the slots with this epoch if its pause expires. */
  static long fence(long claim) {
    return claim + 1;
  }

  /** The epoch with which the target overrides the fence of a failed source. */
  static long override(long claim) {
    return claim + 2;
  }

  /** Pings the masters that have not answered yet. */
  void announce() {
    if (!isGranted()) {
      known.otherVoters().forEach(masters::ask);
    }
  }

  boolean isGranted() {
    long own = known.self().hasSlots() ? 1 : 0;
    return own + known.otherVoters().filter(masters::hasAnswered).count() >= known.majority();
  }
}
