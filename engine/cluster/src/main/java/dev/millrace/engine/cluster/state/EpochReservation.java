package dev.millrace.engine.cluster.state;

/**
 * Reserves three consecutive config epochs for the ownership transfer that ends a slot migration. A
 * majority of the masters must see these epochs before they are used. Every later failover
 * therefore gets a greater epoch.
 *
 * <p>This matters if a master is partitioned during the transfer and its replica is promoted.
 * Without the reservation, the old master could return with the greater epoch, and take back all
 * its slots with stale data.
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
   * Returns the config epoch that the source of a slot migration takes if its write pause expires.
   * It is greater than the target's epoch, so the source keeps the slots.
   */
  static long fence(long claim) {
    return claim + 1;
  }

  /**
   * Returns the config epoch that the target of a slot migration takes if the source has failed. It
   * is greater than the source's {@link #fence} epoch, so the target keeps the slots even if the
   * source comes back.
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
