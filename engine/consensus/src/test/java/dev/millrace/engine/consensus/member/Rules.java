package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Register;

/**
 * The rules of {@link Member} that a simulation can do without, to show what each is for. Two are
 * for what is too rare here, and have tests of their own: what a leader's earlier incarnation has
 * proposed ({@code RegisterTest}), and the lease ({@code InSyncTest}, {@code MemberTest}).
 */
enum Rules {
  /** None is left out. */
  ALL,
  TOLD_WHAT_ALL_HAVE,
  WAITED_FOR_BEFORE_IT_IS_A_MEMBER,
  ONLY_MEMBERS_LEAD,
  NOTHING_TOLD_BEFORE_ALL_HAVE_THE_BEGINNING,
  WHO_LEADS_NO_MORE_DOES_NOT_KNOW,
  ANOTHER_LOG_IS_ANOTHER_NODE;

  /** A run whose failures show best what this rule is for. */
  Simulation run(long seed) {
    Simulation simulation = new Simulation(seed, this);
    return switch (this) {
      case NOTHING_TOLD_BEFORE_ALL_HAVE_THE_BEGINNING -> simulation.runLosingLeadersInPairs(4);
      case WAITED_FOR_BEFORE_IT_IS_A_MEMBER -> simulation.runCuttingPower(3);
      default -> simulation.run(6);
    };
  }

  /** The voters, without this rule. */
  Register register() {
    return new Register() {
      @Override
      protected boolean mayLead(Group present, Proposal.Lead asked) {
        return Rules.this == ONLY_MEMBERS_LEAD || super.mayLead(present, asked);
      }
    };
  }

  /** A node, without this rule. */
  Member member(long timeoutMillis, NodeIdentity identity, Host host, Voters voters) {
    return new Member("main", timeoutMillis, identity, host, voters) {
      @Override
      InSync newInSync(Host of, long lease, Group led) {
        long beginning = of.end();
        return new InSync(of, lease, led) {
          @Override
          long agreed(long now) {
            return switch (Rules.this) {
              case TOLD_WHAT_ALL_HAVE -> super.agreed(now) == NOTHING ? NOTHING : of.durable();
              case NOTHING_TOLD_BEFORE_ALL_HAVE_THE_BEGINNING ->
                  Math.max(beginning, super.agreed(now));
              default -> super.agreed(now);
            };
          }

          @Override
          boolean hasAll(Follower follower) {
            return Rules.this == WAITED_FOR_BEFORE_IT_IS_A_MEMBER || super.hasAll(follower);
          }
        };
      }
    };
  }
}
