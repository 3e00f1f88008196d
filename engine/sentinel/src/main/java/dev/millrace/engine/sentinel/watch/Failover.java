package dev.millrace.engine.sentinel.watch;

import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One attempt to replace a master. */
final class Failover {
  private static final Logger LOG = LoggerFactory.getLogger(Failover.class);

  /** The failover states, named as in SENTINEL MASTER. */
  enum State {
    WAIT_START,
    SELECT_SLAVE,
    SEND_SLAVEOF_NOONE,
    WAIT_PROMOTION,
    RECONF_SLAVES,
    UPDATE_CONFIG;

    String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** No replica is chosen before the election, and a promotion is never taken back. */
    boolean mayPrecede(State next) {
      return this == WAIT_START ? next == SELECT_SLAVE : next.hasNewMaster() || !hasNewMaster();
    }

    /** True once the replica has become a master. */
    boolean hasNewMaster() {
      return compareTo(RECONF_SLAVES) >= 0;
    }
  }

  /**
   * The status of the FAILOVER command, with which this Sentinel asks the old master to hand over.
   */
  enum Handover {
    NOT_ASKED,
    ASKED,
    AGREED,
    REFUSED,
    /**
     * The master rejected the FAILOVER command, because the chosen replica has stale data or cannot
     * accept writes. This Sentinel aborts the failover.
     */
    VETOED
  }

  /** Why the failover was started. */
  enum Cause {
    MASTER_DOWN,
    /** SENTINEL FAILOVER: the replica is promoted even if the master does not hand over. */
    FORCED,
    /** SENTINEL FAILOVER with COORDINATED or TO: aborted if the master does not hand over. */
    COORDINATED
  }

  final Cause cause;

  /** True if an operator requested the failover, in which case no votes are needed. */
  final boolean isForced;

  final long begunAt;

  long epoch;

  /**
   * When to retry the election after a split vote; {@link Clock#NEVER} if no retry is scheduled.
   */
  long retryAt = Clock.NEVER;

  State state = State.WAIT_START;
  long stateSince;
  Handover handover = Handover.NOT_ASKED;

  /**
   * What stands in the way, for the reply to an operator if the failover ends without a promotion.
   */
  String obstacle =
      "another Sentinel's failover or SENTINEL RESET came first; check which server is the master";

  /** The replica that an operator has named; null if this Sentinel chooses. */
  @Nullable Replica target;

  /** The replica that becomes the master; null until it is chosen. */
  @Nullable Replica promoted;

  /** The report by which it was chosen. */
  InfoReport chosenBy = InfoReport.NONE;

  Failover(long epoch, Cause cause, long now) {
    this.epoch = epoch;
    this.cause = cause;
    this.isForced = cause != Cause.MASTER_DOWN;
    this.begunAt = now;
    this.stateSince = now;
  }

  /** Whether the master may have paused its writes for this failover. */
  boolean isHandingOver() {
    return (handover == Handover.ASKED || handover == Handover.AGREED) && !state.hasNewMaster();
  }

  /** Whether the master's refusal to hand over ends this failover. */
  boolean isEndedByRefusal() {
    return handover == Handover.VETOED
        || (cause == Cause.COORDINATED && handover == Handover.REFUSED);
  }

  /** The replica that was chosen. */
  Replica chosen() {
    return Objects.requireNonNull(promoted);
  }

  /** Goes on to the next state, unless that would break an invariant. */
  void enter(State next, long now) {
    if (!state.mayPrecede(next)) {
      LOG.error("Refusing the failover step from {} to {}; please report it", state, next);
      return;
    }
    state = next;
    stateSince = now;
  }
}
