package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Proposal;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a candidate may ask to be elected. The candidate waits until the lease it granted to
 * the old leader has expired, and then lets better candidates try first.
 */
final class Candidacy {
  private final String name;
  private final Affiliation self;
  private final Host host;
  private final RollCall rollCall;
  private final Profiles profiles;
  private final long turnNanos;

  /** The earliest time at which this node may lead: when the last lease that it granted expires. */
  private long mayLeadFrom;

  private long since;
  private boolean skipsDelay;
  private boolean isCheckingClone;
  private long cloneCheckEpoch;
  private long rollCallEpoch;

  /**
   * Creates the candidacy.
   *
   * @param turnNanos the head start that this node gives to each better candidate
   */
  Candidacy(
      String name,
      Affiliation self,
      Host host,
      RollCall rollCall,
      Profiles profiles,
      long turnNanos,
      long mayLeadFrom) {
    this.name = name;
    this.self = self;
    this.host = host;
    this.rollCall = rollCall;
    this.profiles = profiles;
    this.turnNanos = turnNanos;
    this.mayLeadFrom = mayLeadFrom;
  }

  long mayLeadFrom() {
    return mayLeadFrom;
  }

  long since() {
    return since;
  }

  /** Starts the candidacy. The node will not lead before {@code notBefore}. */
  void begin(long notBefore) {
    mayLeadFrom = Math.max(mayLeadFrom, notBefore);
    since = host.nanos();
    skipsDelay = false;
  }

  /**
   * Makes this node ask to be elected without the usual delay. Once elected, it still does not lead
   * until the old leader's lease has expired.
   */
  void skipDelay() {
    skipsDelay = true;
  }

  /**
   * Called when the leader has resigned and given up its lease. This node may then lead without
   * waiting. Leases of earlier leaders do not matter: they expired before the resigning leader
   * began to serve.
   */
  void released(long now) {
    mayLeadFrom = now;
  }

  /**
   * Checks whether this node was started from a copy of the running leader's directory. That is
   * possible if the recorded leader has this node's name but another address. The check sends a
   * handshake to that address.
   */
  void checkForClone(Group group, Message.Hello hello, BiConsumer<Message.Hello, Verdict> then) {
    String address = group.leader().address();
    if (!isCheckingClone && !address.equals(host.address())) {
      isCheckingClone = true;
      host.send(
          address,
          hello,
          verdict -> {
            then.accept(hello, verdict);
            cloneCheckEpoch = group.epoch();
            isCheckingClone = false;
          });
    }
  }

  /**
   * Returns a proposal that reports this node's end offset to the voters, or null if they already
   * have that offset.
   */
  @Nullable Proposal reportOffset(Group known) {
    long offset = rollCall.offset(known);
    return known.reported(self.node()) == offset
        ? null
        : new Proposal.Stand(name, known.id(), known.epoch(), self.node(), offset);
  }

  /**
   * Answers a restarted node that has asked for this node's offset ({@link RollCall}). Returns the
   * proposal that reports the offset, or null if there is nothing to report.
   *
   * <p>A candidate need not call this, because it reports its offset anyway.
   */
  @Nullable Proposal answerRollCall(Group known) {
    boolean isCalled =
        known.candidates().containsKey(self.node())
            && known.reported(self.node()) == Group.UNREPORTED;
    if (!isCalled || !known.has(self.node()) || !host.mayBePromoted()) {
      return null;
    }
    rollCallEpoch = known.epoch();
    return reportOffset(known);
  }

  /**
   * Whether {@code replica-priority} lets this node be a candidate. A node with priority 0 normally
   * cannot be one. There are two exceptions: it was the last leader, or it has more data than every
   * electable member (see {@link RollCall}).
   */
  boolean isEligible(Group known) {
    return host.profile().isElectable()
        || known.leader().node().equals(self.node())
        || (rollCallEpoch == known.epoch() && hasMoreThanElectable(known));
  }

  private boolean hasMoreThanElectable(Group known) {
    long offset = rollCall.offset(known);
    return known.members().keySet().stream()
        .filter(other -> !other.equals(self.node()))
        .allMatch(other ->
            known.reported(other) < offset
                || (known.reported(other) == offset && !isAlwaysEligible(other, known)));
  }

  private boolean isAlwaysEligible(String other, Group known) {
    return profiles.of(other).isElectable() || other.equals(known.leader().node());
  }

  /** The candidate's next proposal; null while it waits. */
  @Nullable Proposal next(Group known, long now) {
    if (isCheckingClone && cloneCheckEpoch != known.epoch()) {
      return null;
    }
    Proposal report = reportOffset(known);
    if (report != null) {
      return report;
    }
    if (!rollCall.isOver(known)) {
      return rollCall.next(known, now);
    }
    return skipsDelay || now >= mayLeadFrom + turnsOfOthers(known) * turnNanos
        ? new Proposal.Lead(name, known.id(), known.epoch() + 1, self.asLeader(), false)
        : null;
  }

  private long turnsOfOthers(Group known) {
    return known.members().keySet().stream()
        .filter(other -> !other.equals(self.node()))
        .mapToLong(other -> turnsOf(other, known))
        .sum();
  }

  /**
   * Returns the head start that this node gives another member in an election, in units of {@link
   * #turnNanos}. Only a better candidate gets a head start. Candidates are ranked by priority, then
   * offset, then name.
   */
  private long turnsOf(String other, Group known) {
    Long theirs = known.candidates().get(other);
    int byRank = Long.compare(profiles.of(other).rank(), host.profile().rank());
    if (byRank != 0) {
      // A follower with a better priority gets a double head start in the election, because it may
      // notice the leader's failure later than this node did.
      boolean mayStand = theirs != null || !other.equals(known.leader().node());
      return byRank < 0 && mayStand ? 2 : 0;
    }
    long offset = rollCall.offset(known);
    boolean isBetter =
        theirs != null
            && (theirs > offset || (theirs == offset && other.compareTo(self.node()) < 0));
    return isBetter ? 1 : 0;
  }
}
