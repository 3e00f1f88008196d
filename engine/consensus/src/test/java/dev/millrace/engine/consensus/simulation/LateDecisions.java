package dev.millrace.engine.consensus.simulation;

import static dev.millrace.engine.consensus.simulation.Episodes.FAILOVER;
import static dev.millrace.engine.consensus.simulation.Layout.TIMEOUT;

import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.simulation.Episodes.Failure;
import dev.millrace.engine.simulation.machine.Service;
import java.util.List;

/**
 * Episodes in which the voters decide a proposal only after its reason has gone. Its sender cannot
 * know the outcome until then, and must be safe with either.
 */
record LateDecisions(Episodes run, Sites sites) {
  LateDecisions(Episodes run) {
    this(run, run.sites);
  }

  /** The follower falls silent while its admission is pending, and the clients keep writing. */
  void admission() throws Exception {
    Service follower = run.draw.of(sites.followers());
    run.dismiss(follower, Failure.PARTITION);
    sites.register.hold(Proposal.Admit.class);
    sites.repair(follower);
    awaitProposal();
    run.fail(follower, run.draw.of(List.of(Failure.KILL, Failure.FREEZE, Failure.HUNG_DISK)));
    decideLate();
  }

  /** The follower returns while its dismissal is pending. */
  void dismissal() throws Exception {
    interrupt(run.draw.of(sites.followers()), Proposal.Dismiss.class);
  }

  /** The leader returns while the election of its successor is pending. */
  void election() throws Exception {
    interrupt(sites.leader(), Proposal.Lead.class);
  }

  private void interrupt(Service node, Class<? extends Proposal> kind) throws Exception {
    sites.register.hold(kind);
    run.fail(node, run.draw.oneIn(2) ? Failure.PARTITION : Failure.FREEZE);
    awaitProposal();
    sites.repair(node);
    decideLate();
  }

  private void awaitProposal() throws Exception {
    sites.world.await(
        "there is a proposal", FAILOVER.multipliedBy(2), sites.register::holdsProposal);
  }

  private void decideLate() throws Exception {
    sites.world.sleep(TIMEOUT.multipliedBy(run.draw.between(2, 3)));
    sites.register.decideHeld();
    run.recover();
  }
}
