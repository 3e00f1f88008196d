package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically checks that this voter talks only to its own {@link Deployment}. It reopens
 * connections that reach the wrong voter, and asks other voters for their deployment IDs. The Raft
 * leader also proposes the ID if it is missing.
 *
 * <p>Owned by: one of {@link VoterHealth}'s threads at a time.
 */
final class DeploymentWatch {
  private static final Logger LOG = LoggerFactory.getLogger(DeploymentWatch.class);
  private static final int RUNS_BETWEEN_PROPOSALS = 5;

  private final Deployment deployment;
  private final DeploymentGuard guard;
  private final PeerFaults faults;
  private final RaftVoters raft;
  private final RaftProbe probe;
  private final List<ReplicaOf> configured;
  private int runsUntilProposal;

  DeploymentWatch(
      Deployment deployment,
      DeploymentGuard guard,
      PeerFaults faults,
      RaftVoters raft,
      RaftProbe probe,
      List<ReplicaOf> configured) {
    this.deployment = deployment;
    this.guard = guard;
    this.faults = faults;
    this.raft = raft;
    this.probe = probe;
    this.configured = configured;
  }

  void run() {
    faults.takeSuspects().forEach(raft::reconnect);
    VoterReport own = raft.report();
    if (guard.takeVerificationRequest()) {
      queryDeploymentIds(own);
    }
    if (own.state() == VoterState.LEADER
        && deployment.isMissingAmong(own.others())
        && runsUntilProposal-- == 0) {
      runsUntilProposal = RUNS_BETWEEN_PROPOSALS;
      proposeId(own);
    }
  }

  /**
   * Asks all voters for their deployment IDs. This includes voters added while this one was down,
   * because one of them may be the leader.
   */
  private void queryDeploymentIds(VoterReport own) {
    Set<ReplicaOf> known = new HashSet<>(configured);
    known.addAll(own.voters());
    List<ReplicaOf> added =
        probe.ask(known.stream().filter(each -> !raft.isSelf(each)).toList()).stream()
            .filter(report -> report.voters().contains(own.voter()))
            .flatMap(report -> report.voters().stream())
            .filter(each -> !known.contains(each))
            .distinct()
            .toList();
    known.addAll(added);
    deployment.setKnownVoters(known);
    List<VoterReport> _ = probe.ask(added);
  }

  private void proposeId(VoterReport own) {
    String id = deployment.idToPropose(probe.ask(own.others()), raft.isFirstLeader());
    if (id != null) {
      try {
        raft.proposeDeploymentId(id);
      } catch (IOException e) {
        LOG.debug("Cannot commit the deployment ID, will retry: {}", e.toString());
      }
    }
  }
}
