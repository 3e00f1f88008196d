package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;
import org.jspecify.annotations.Nullable;

/** Reports a standby that an operator has promoted, while the monitored master is up too. */
final class TwoMasters {
  private final Events events;

  TwoMasters(Events events) {
    this.events = events;
  }

  /** The server that is a master beside this one, or null. */
  static @Nullable Replica secondOf(Master master) {
    return master.replicas.stream().filter(one -> one.isSecondMaster).findFirst().orElse(null);
  }

  void tick(Replica replica) {
    Master master = replica.master();
    boolean isSecond =
        replica.isPromotedByHand()
            // It also counts as down if the master has returned with unrelated data.
            && replica.link.silence() <= replica.downAfter()
            && !replica.isPromoted()
            && !master.isDown
            && master.report.role() == Role.MASTER;
    if (isSecond && !replica.isSecondMaster) {
      events.emit(
          Level.WARNING,
          "+two-masters",
          replica,
          "#it was promoted by hand, and stays a master; keep clients away from one of the two, and"
              + " send REPLICAOF to that one (see docs/standby.md)");
    } else if (!isSecond && replica.isSecondMaster) {
      events.emit(Level.WARNING, "-two-masters", replica);
    }
    replica.isSecondMaster = isSecond;
  }
}
