package dev.millrace.engine.cluster.state;

/**
 * Reserves three consecutive config epochs for one slot handoff. The epochs are used only after a
 * majority of the masters has seen them, so every later election gets a greater epoch.
 *
 * <p>Without this, a master that is partitioned during a handoff could return with a greater epoch
 * than its promoted replica. It would then take back all its slots with stale data.
 */
final class EpochReservation {
  /** The epoch with which the migration target claims the slots. */
  final long claim;

  private final ClusterView known;
  private final RollCall masters;

  EpochReservation(ClusterView known, Sender sender) {
    this.known = known;
    masters = new RollCall(sender);
    claim = known.currentEpoch + 1;
    known.observeEpoch(override(claim));
  }

  /**
   * Returns the second reserved epoch, which the source adopts if its write pause expires. This
   * epoch is greater than the one in the target's claim, so the source keeps the slots.
   */
  static long fence(long claim) {
    return claim + 1;
  }

  /**
   * Returns the third reserved epoch, which the target adopts if the source has failed. This epoch
   * is greater than {@link #fence}, so the target keeps the slots even if the source comes back.
   */
  static long override(long claim) {
    return claim + 2;
  }

  /** Pings the masters that have not answered yet. */
  void announce() {
    if (!isGranted()) {
      known.otherVoters().forEach(masters::ping);
    }
  }

  boolean isGranted() {
    long own = known.self().hasSlots() ? 1 : 0;
    return own + known.otherVoters().filter(masters::hasAnswered).count() >= known.majority();
  }
}
