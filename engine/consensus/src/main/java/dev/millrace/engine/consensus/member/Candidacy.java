package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Proposal;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** When a candidate may ask the voters to elect it: after its leases, and after better ones. */
final class Candidacy {
  private final String name;
  private final Affiliation self;
  private final Host host;
  private final RollCall rollCall;
  private final Profiles profiles;
  private final long turnNanos;

  /** Until then a leader may hold a lease from this node. */
  private long mayLeadFrom;

  private long since;
  private boolean isHurried;
  private boolean isAskingTwin;
  private long askedTwinInEpoch;
  private long calledInEpoch;

  /** A candidacy that waits {@code turnNanos} for each better candidate. */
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

  /** The node follows no leader any more, and will not lead before {@code notBefore}. */
  void begin(long notBefore) {
    mayLeadFrom = Math.max(mayLeadFrom, notBefore);
    since = host.nanos();
    isHurried = false;
  }

  /** Asks for the election at once; leading still waits for the lease to expire. */
  void hurry() {
    isHurried = true;
  }

  /** The leader has resigned. Earlier leaders lost their leases before it began to serve. */
  void released(long now) {
    mayLeadFrom = now;
  }

  /** The leader has this node's name at another address: asks whether it is running there. */
  void ruleOutTwin(Group told, Message.Hello hello, BiConsumer<Message.Hello, Verdict> then) {
    String address = told.leader().address();
    if (!isAskingTwin && !address.equals(host.address())) {
      isAskingTwin = true;
      host.send(
          address,
          hello,
          verdict -> {
            then.accept(hello, verdict);
            askedTwinInEpoch = told.epoch();
            isAskingTwin = false;
          });
    }
  }

  /** Tells the voters where this node's stream ends; null if they know. */
  @Nullable Proposal stand(Group known) {
    long offset = rollCall.offset(known);
    return known.reported(self.node()) == offset
        ? null
        : new Proposal.Stand(name, known.id(), known.epoch(), self.node(), offset);
  }

  /** What a node that may not lead proposes: its offset, if a roll call waits for that. */
  @Nullable Proposal answerRollCall(Group known) {
    boolean isCalled =
        known.candidates().containsKey(self.node())
            && known.reported(self.node()) == Group.UNREPORTED;
    if (!isCalled || !known.has(self.node()) || !host.mayBePromoted()) {
      return null;
    }
    calledInEpoch = known.epoch();
    return stand(known);
  }

  /**
   * Whether {@code replica-priority} lets this node stand. With 0 it still resumes its own
   * leadership, and stands if a roll call has found that no electable member has as much.
   */
  boolean isWanted(Group known) {
    return host.profile().isElectable()
        || known.leader().node().equals(self.node())
        || (calledInEpoch == known.epoch() && hasMoreThanElectable(known));
  }

  private boolean hasMoreThanElectable(Group known) {
    long offset = rollCall.offset(known);
    return known.members().keySet().stream()
        .filter(other -> !other.equals(self.node()))
        .allMatch(other ->
            known.reported(other) < offset
                || (known.reported(other) == offset && !isWantedAnyway(other, known)));
  }

  private boolean isWantedAnyway(String other, Group known) {
    return profiles.of(other).isElectable() || other.equals(known.leader().node());
  }

  /** What a candidate proposes now; null while it waits. */
  @Nullable Proposal next(Group known, long now) {
    if (isAskingTwin && askedTwinInEpoch != known.epoch()) {
      return null;
    }
    Proposal stand = stand(known);
    if (stand != null) {
      return stand;
    }
    if (!rollCall.isOver(known)) {
      return rollCall.next(known, now);
    }
    return isHurried || now >= mayLeadFrom + turnsOfOthers(known) * turnNanos
        ? new Proposal.Lead(name, known.id(), known.epoch() + 1, self.asLeader(), false)
        : null;
  }

  private long turnsOfOthers(Group known) {
    return known.members().keySet().stream()
        .filter(other -> !other.equals(self.node()))
        .mapToLong(other -> turnsOf(other, known))
        .sum();
  }

  /** By priority, then by offset, then by name. */
  private long turnsOf(String other, Group known) {
    Long theirs = known.candidates().get(other);
    int byRank = Long.compare(profiles.of(other).rank(), host.profile().rank());
    if (byRank != 0) {
      // A preferred follower may notice the loss of the leader later than this one.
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
