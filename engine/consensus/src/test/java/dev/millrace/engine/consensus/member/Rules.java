package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Register;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The rules of the consensus protocol ({@link Member}) that a simulation can disable to inject a
 * bug. Each rule has a scenario that must fail without the rule.
 *
 * <p>Two safeguards would hide many of these bugs, so the simulation disables them too:
 *
 * <ul>
 *   <li>The voters refuse to elect a node that is behind the recorded commit offset.
 *   <li>Before a restarted node becomes the leader, it waits for the other nodes to report their
 *       offsets.
 * </ul>
 */
enum Rules {
  /** All rules are enabled. */
  ALL(run -> run.run(6)),
  TOLD_WHAT_ALL_HAVE(run -> run.run(6)),
  WAITED_FOR_BEFORE_IT_IS_A_MEMBER(run -> new Situations(run).cutPower()),
  ONLY_MEMBERS_LEAD(run -> run.run(6)),
  NOTHING_TOLD_BEFORE_ALL_HAVE_THE_BEGINNING(run -> new Situations(run).loseLeadersInPairs()),
  WHO_LEADS_NO_MORE_DOES_NOT_KNOW(run -> run.run(6)),
  ANOTHER_LOG_IS_ANOTHER_NODE(run -> run.run(6)),
  A_NEW_MEMBER_HAS_WHAT_EARLIER_LEADERS_COMMITTED(run -> new Situations(run).admitSlowDisk()),
  A_TAKEOVER_IS_NOT_FORCED(run -> new Situations(run).takeOverWhileBehind()),
  THE_LINK_CHECKS_THE_LEADER(run -> new Situations(run).reuseLeadersAddress()),
  AN_OLD_DISK_DOES_NOT_LEAD(run -> new Situations(run).restoreSnapshot()),
  A_RESTARTED_NODE_WAITS_FOR_THE_OTHERS(run -> new Situations(run).restoreRecentSnapshot()),
  A_BYPASSED_NODE_KEEPS_ITS_WRITES(run -> new Situations(run).restoreRecentSnapshotAlone()),
  THE_LAST_TO_STOP_RECORDS_ITS_COMMIT(run -> new Situations(run).restoreAfterPlannedStop()),
  A_CLONE_TAKES_ANOTHER_NAME(run -> new Situations(run).cloneLeader()),
  WAITING_WRITES_NEED_THEIR_COPIES(run -> new Situations(run).loseFollowers()),
  A_LEASE_HAS_THE_FOLLOWERS_LENGTH(run -> new Situations(run).mixTimeouts()),

  A_PLANNED_STOP_HANDS_OVER(run -> new Situations(run).rollingRestart()),

  A_FOLLOWERS_READ_WAITS_FOR_THE_COMMIT(run -> new LeaderChanges(run).readOnFollowers()),
  ONLY_AN_AWAITED_FOLLOWER_READS(run -> new LeaderChanges(run).readOnDismissedFollower()),
  A_DISMISSAL_WAITS_FOR_THE_READ_LEASE(run -> new LeaderChanges(run).readOnDismissedFollower()),

  A_BUSY_NODE_IS_EXCUSED(run -> new LeaderChanges(run).runLongCommands());

  @SuppressWarnings("ImmutableEnumChecker") // The lambdas above have no state.
  private final Function<Simulation, Simulation> scenario;

  Rules(Function<Simulation, Simulation> scenario) {
    this.scenario = scenario;
  }

  /**
   * Runs the scenario that belongs to this rule.
   *
   * @param without the rule to disable, or {@link #ALL} to keep every rule enabled
   */
  Simulation run(long seed, Rules without) {
    return scenario.apply(new Simulation(seed, without));
  }

  /** Creates a voter state machine that ignores the protocol rule named by this enum constant. */
  Register register() {
    return new Register() {
      @Override
      protected boolean mayStand(Group current, String id, long epoch, String node) {
        return super.mayStand(
            current, id, epoch, Rules.this == ONLY_MEMBERS_LEAD ? current.leader().node() : node);
      }

      @Override
      protected boolean mayLead(Group current, Proposal.Lead proposal) {
        return checksCommit()
            ? super.mayLead(current, proposal)
            : Rules.this == ONLY_MEMBERS_LEAD || current.has(proposal.leader().node());
      }
    };
  }

  /** Creates a node that ignores the protocol rule named by this enum constant. */
  Member member(long timeoutMillis, NodeIdentity identity, Host host, Voters voters) {
    return new Member("main", timeoutMillis, identity, host, voters) {
      @Override
      boolean hasCommitted(Group reported) {
        return !checksCommit() || super.hasCommitted(reported);
      }

      @Override
      boolean recordCommit() {
        return Rules.this == THE_LAST_TO_STOP_RECORDS_ITS_COMMIT || super.recordCommit();
      }

      @Override
      boolean needsRollCall(Group reported) {
        return hasRollCall() && super.needsRollCall(reported);
      }

      @Override
      boolean holdsBypassedWrites(Group reported) {
        return Rules.this == ALL && super.holdsBypassedWrites(reported);
      }

      @Override
      boolean isMemberOf(Group reported) {
        return Rules.this == ONLY_MEMBERS_LEAD || super.isMemberOf(reported);
      }

      @Override
      InSync newInSync(Host of, long timeout, Group led) {
        return inSync(of, timeout, led, peers().profiles());
      }
    };
  }

  private boolean checksCommit() {
    return this == ALL || this == THE_LAST_TO_STOP_RECORDS_ITS_COMMIT;
  }

  private boolean hasRollCall() {
    return this == ALL || this == A_BYPASSED_NODE_KEEPS_ITS_WRITES;
  }

  private InSync inSync(Host host, long timeout, Group led, Profiles profiles) {
    long startOffset = host.end();
    return new InSync(host, timeout, led, profiles) {
      @Override
      boolean wasInSyncFor(Message.Reads reads) {
        return Rules.this == ONLY_AN_AWAITED_FOLLOWER_READS || super.wasInSyncFor(reads);
      }

      @Override
      boolean mayStillRead(long leasedAt, long now) {
        return Rules.this != A_DISMISSAL_WAITS_FOR_THE_READ_LEASE
            && super.mayStillRead(leasedAt, now);
      }

      @Override
      long committed(long now) {
        return switch (Rules.this) {
          case TOLD_WHAT_ALL_HAVE -> super.committed(now) == NOTHING ? NOTHING : host.durable();
          case NOTHING_TOLD_BEFORE_ALL_HAVE_THE_BEGINNING ->
              Math.max(startOffset, super.committed(now));
          default -> super.committed(now);
        };
      }

      @Override
      long lease(@Nullable Follower follower) {
        return Rules.this == A_LEASE_HAS_THE_FOLLOWERS_LENGTH ? timeout : super.lease(follower);
      }

      @Override
      long confirmed(Follower follower) {
        // Make the leader skip the wait for the follower's fsync. These cases test what happens if
        // a follower with a slow disk joins too early, which that wait would prevent.
        return switch (Rules.this) {
          case WAITED_FOR_BEFORE_IT_IS_A_MEMBER, A_NEW_MEMBER_HAS_WHAT_EARLIER_LEADERS_COMMITTED ->
              follower.applied();
          default -> super.confirmed(follower);
        };
      }

      @Override
      boolean isCaughtUp(Follower follower) {
        return switch (Rules.this) {
          case WAITED_FOR_BEFORE_IT_IS_A_MEMBER -> true;
          case A_NEW_MEMBER_HAS_WHAT_EARLIER_LEADERS_COMMITTED ->
              super.isCaughtUp(follower) || follower.durable() < startOffset;
          default -> super.isCaughtUp(follower);
        };
      }
    };
  }
}
