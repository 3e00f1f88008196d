package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogInfoProto;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.retry.RetryPolicies;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks other voters for their Raft state, on the Raft port.
 *
 * <p>Threads: any but the executor.
 */
final class RaftProbe implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftProbe.class);
  private static final int REPLY_MILLIS = 1500;

  private final RaftClient client;

  RaftProbe(RaftSettings settings, ReplicaOf self) {
    client =
        settings
            .client(REPLY_MILLIS)
            .setRaftGroup(RaftPeers.groupOf(List.of(self)))
            .setRetryPolicy(RetryPolicies.noRetry())
            .build();
  }

  /** Queries the voters in parallel, so that the total wait is at most one timeout. */
  List<VoterReport> ask(List<ReplicaOf> voters) {
    List<CompletableFuture<VoterReport>> replies =
        voters.stream()
            .map(voter ->
                CompletableFuture.supplyAsync(() -> ask(voter), Thread::startVirtualThread))
            .toList();
    return replies.stream().map(CompletableFuture::join).toList();
  }

  private VoterReport ask(ReplicaOf voter) {
    RaftPeerId id = RaftPeers.idOf(voter);
    try {
      client.getClientRpc().addRaftPeers(RaftPeers.peerOf(voter));
      return report(voter, client.getGroupManagementApi(id).info(RaftPeers.GROUP));
    } catch (IOException | RuntimeException e) {
      LOG.debug("Voter {} does not report its state: {}", voter.text(), e.toString());
      // Force a new channel for the next call, because gRPC's reconnect backoff grows to two
      // minutes.
      boolean _ = client.getClientRpc().handleException(id, e, true);
      return VoterReport.of(voter, VoterState.UNREACHABLE);
    }
  }

  private static VoterReport report(ReplicaOf voter, GroupInfoReply reply) {
    LogInfoProto log = reply.getLogInfoProto();
    long applied = log.hasApplied() ? log.getApplied().getIndex() : -1;
    Map<ReplicaOf, Long> commitIndexes = new HashMap<>();
    for (CommitInfoProto each : reply.getCommitInfos()) {
      ReplicaOf other = RaftPeers.voterOf(RaftPeerId.valueOf(each.getServer().getId()));
      if (other != null) {
        commitIndexes.put(other, each.getCommitIndex());
      }
    }
    return new VoterReport(
        voter,
        VoterReport.stateOf(reply.getRoleInfoProto()),
        null,
        reply.getRoleInfoProto().getLeaderInfo().getTerm(),
        Math.max(log.getApplied().getTerm(), log.getLastEntry().getTerm()),
        Math.max(applied, log.hasLastEntry() ? log.getLastEntry().getIndex() : -1),
        applied,
        RaftPeers.votersOf(reply.getGroup().getPeers()),
        commitIndexes);
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
