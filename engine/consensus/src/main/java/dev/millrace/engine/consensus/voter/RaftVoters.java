package dev.millrace.engine.consensus.voter;

import static dev.millrace.engine.consensus.voter.RaftPeers.GROUP;
import static dev.millrace.engine.consensus.voter.RaftPeers.groupOf;
import static dev.millrace.engine.consensus.voter.RaftPeers.idOf;
import static dev.millrace.engine.consensus.voter.RaftPeers.peersOf;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Proposal;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.api.GroupManagementApi;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.RaftRetryFailureException;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/**
 * This voter's Ratis server, and a client that sends proposals and membership changes to the Raft
 * leader. The methods block, so the executor must not call them.
 */
final class RaftVoters implements AutoCloseable {
  private static final String NO_QUORUM = "no quorum of voters is reachable";
  private static final int PROPOSAL_MILLIS = 1500;

  /**
   * The timeout for membership changes. It leaves a new voter time to create its storage in a cold
   * JVM.
   */
  private static final int CHANGE_MILLIS = 5000;

  private static final int RETRIES = 15;
  private static final int RETRY_MILLIS = 100;
  private static final int LEADER_POLL_MILLIS = 20;

  private final RaftSettings settings;
  private final ReplicaOf self;
  private final RaftServer server;

  private @Nullable RaftClient client;
  private List<ReplicaOf> clientVoters = List.of();
  private @Nullable ReplicaOf clientLeader;

  /**
   * Starts the Raft server.
   *
   * @param voters all current voters; excludes this voter if it has not been added yet
   */
  RaftVoters(RaftSettings settings, ReplicaOf self, List<ReplicaOf> voters, RegisterMachine machine)
      throws IOException {
    this.settings = settings;
    this.self = self;
    RaftServer.Builder builder =
        settings
            .server()
            .setServerId(idOf(self))
            .setStateMachineRegistry(_ -> machine)
            .setOption(RaftStorage.StartupOption.RECOVER);
    if (voters.contains(self)) {
      builder.setGroup(groupOf(voters));
    }
    server = builder.build();
    try {
      server.start();
    } catch (IOException | RuntimeException e) {
      Throwable cause = e;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      throw new IOException("cannot start the voter's Raft server: " + cause.getMessage(), e);
    }
  }

  /** Reads this voter's current state from Ratis. */
  VoterReport report() {
    RaftServer.Division division;
    try {
      division = server.getDivision(GROUP);
    } catch (IOException notAddedYet) {
      boolean isClosed = server.getLifeCycleState().isClosingOrClosed();
      return VoterReport.of(self, isClosed ? VoterState.FAILED : VoterState.NOT_A_MEMBER);
    }
    DivisionInfo info = division.getInfo();
    List<ReplicaOf> voters = RaftPeers.votersOf(division.getRaftConf().getCurrentPeers());
    if (info.getLifeCycleState() != LifeCycle.State.RUNNING || !voters.contains(self)) {
      VoterState state =
          !voters.contains(self)
              ? VoterState.NOT_A_MEMBER
              : info.isAlive() ? VoterState.CANDIDATE : VoterState.FAILED;
      return new VoterReport(self, state, null, info.getCurrentTerm(), 0, -1, -1, voters, Map.of());
    }
    VoterState state = VoterReport.stateOf(info.getRoleInfoProto());
    long applied = info.getLastAppliedIndex();
    TermIndex last = lastEntry(division);
    return new VoterReport(
        self,
        state == VoterState.LEADER && !info.isLeaderReady() ? VoterState.CANDIDATE : state,
        state.isHealthy() ? RaftPeers.voterOf(info.getLeaderId()) : null,
        info.getCurrentTerm(),
        last == null ? 0 : last.getTerm(),
        last == null ? -1 : last.getIndex(),
        applied,
        voters,
        Map.of());
  }

  /** The end of the Raft log, or of the snapshot if that goes further. */
  private static @Nullable TermIndex lastEntry(RaftServer.Division division) {
    TermIndex applied = division.getStateMachine().getLastAppliedTermIndex();
    try {
      TermIndex logged = division.getRaftLog().getLastEntryTermIndex();
      return logged == null || (applied != null && applied.compareTo(logged) > 0)
          ? applied
          : logged;
    } catch (IllegalStateException closedMeanwhile) {
      return applied;
    }
  }

  boolean isSelf(ReplicaOf voter) {
    return self.equals(voter);
  }

  /** Whether this voter was the Raft group's very first leader, and is still in that term. */
  boolean isFirstLeader() {
    try {
      RaftServer.Division division = server.getDivision(GROUP);
      TermIndex first = division.getRaftLog().getTermIndex(0);
      DivisionInfo info = division.getInfo();
      return first != null && info.isLeader() && first.getTerm() == info.getCurrentTerm();
    } catch (IOException | IllegalStateException closedMeanwhile) {
      return false;
    }
  }

  /**
   * Closes the connections to a voter, to make gRPC resolve its host name again. gRPC repeats the
   * lookup only when a connection breaks.
   */
  void reconnect(ReplicaOf voter) {
    IOException reason = new IOException("the address leads to another voter");
    server.getServerRpc().handleException(idOf(voter), reason, true);
    RaftClient current;
    synchronized (this) {
      current = client;
    }
    if (current != null) {
      boolean _ = current.getClientRpc().handleException(idOf(voter), reason, true);
    }
  }

  /** Commits a deployment ID to the Raft log. Voters that already have an ID ignore the entry. */
  void proposeDeploymentId(String id) throws IOException {
    RaftClient raftClient = client(awaitLeader());
    requireSuccess(() -> raftClient.io().send(Message.valueOf(DeploymentIdFile.lineOf(id))));
  }

  /**
   * Asks the Raft leader to hand over to the given voter, or just to step down if the voter is
   * null.
   */
  void transferLeadership(@Nullable ReplicaOf voter) throws IOException {
    try (RaftClient raftClient = newClient(currentVoters(), CHANGE_MILLIS, report().leader())) {
      requireSuccess(() ->
          raftClient
              .admin()
              .transferLeadership(voter == null ? null : idOf(voter), PROPOSAL_MILLIS));
    }
  }

  /**
   * Submits a proposal and waits for the decision.
   *
   * @throws IOException if there is no quorum; the proposal may still be committed
   */
  Answer propose(Proposal proposal) throws IOException {
    RaftClient raftClient = client(awaitLeader());
    return RegisterMachine.answer(
        requireSuccess(() -> raftClient.io().send(RegisterMachine.message(proposal))).getMessage());
  }

  /** Waits until a Raft leader is known, because a request to a dead leader would only time out. */
  private ReplicaOf awaitLeader() throws IOException {
    for (int waited = 0; waited < PROPOSAL_MILLIS; waited += LEADER_POLL_MILLIS) {
      VoterReport own = report();
      if (own.leader() != null) {
        return own.leader();
      }
      if (own.state() == VoterState.NOT_A_MEMBER) {
        throw new IOException(own.state().problem());
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LEADER_POLL_MILLIS));
    }
    throw new IOException(NO_QUORUM);
  }

  private static RaftClientReply requireSuccess(
      CheckedSupplier<RaftClientReply, IOException> request) throws IOException {
    try {
      RaftClientReply reply = request.get();
      if (!reply.isSuccess()) {
        throw new IOException("the voters did not commit the request: " + reply.getException());
      }
      return reply;
    } catch (RaftRetryFailureException e) {
      throw new IOException(NO_QUORUM, e);
    }
  }

  /** Adds a running voter to the Raft group. Safe to retry after a failure. */
  void add(ReplicaOf voter) throws IOException {
    List<ReplicaOf> current = currentVoters();
    MembershipRules.requireNoAlias(voter, current, InetAddress::getByName);
    List<ReplicaOf> more = Stream.concat(current.stream(), Stream.of(voter)).distinct().toList();
    try (RaftClient raftClient = newClient(more, CHANGE_MILLIS, report().leader())) {
      if (!current.contains(voter)) {
        createGroupOn(raftClient.getGroupManagementApi(idOf(voter)), voter, current);
      }
      change(raftClient, current, more);
    }
  }

  /** Creates the Raft group on a new voter, unless an earlier attempt already did. */
  private static void createGroupOn(
      GroupManagementApi api, ReplicaOf voter, List<ReplicaOf> current) throws IOException {
    if (!groupsOf(api, voter).contains(GROUP)) {
      RaftClientReply reply = api.add(groupOf(current));
      if (!reply.isSuccess()) {
        throw new IOException(voter.text() + " failed to join: " + reply.getException());
      }
    } else if (couldVoteWithout(current, voter, api.info(GROUP).getGroup())) {
      // The new voter already has an unrelated Raft log, so refuse it. Raft compares entries only
      // by term and index, and would mistake that voter's entries for ours.
      throw new IOException(
          voter.text()
              + " has Raft state of its own: start it on an empty directory while the current"
              + " voters are running");
    }
  }

  private static List<RaftGroupId> groupsOf(GroupManagementApi api, ReplicaOf voter)
      throws IOException {
    try {
      return api.list().getGroupIds();
    } catch (IOException e) {
      Status status = Status.fromThrowable(e);
      if (status.getCode() == DeploymentGuard.WRONG_VOTER.getCode()) {
        throw new MembershipRules.RefusedException(
            "cannot add " + voter.text() + ": " + status.getDescription());
      }
      throw e;
    }
  }

  private static boolean couldVoteWithout(
      List<ReplicaOf> currentVoters, ReplicaOf voter, RaftGroup group) {
    List<RaftPeer> others = new ArrayList<>(group.getPeers());
    boolean isAlone = others.remove(RaftPeers.peerOf(voter)) && others.isEmpty();
    return isAlone || !peersOf(currentVoters).containsAll(others);
  }

  /** Removes a voter, given the current reports of all voters. */
  void remove(ReplicaOf voter, List<VoterReport> all) throws IOException {
    MembershipRules.requireQuorumWithout(voter, all);
    List<ReplicaOf> current = currentVoters();
    try (RaftClient raftClient = newClient(current, CHANGE_MILLIS, report().leader())) {
      change(raftClient, current, current.stream().filter(each -> !each.equals(voter)).toList());
    }
    if (!current.contains(voter)) {
      throw new MembershipRules.RefusedException(
          voter.text()
              + " is not a voter; the voters are "
              + current.stream().map(ReplicaOf::text).toList());
    }
  }

  /**
   * Asks the Raft leader to change the voter list, as a compare-and-set on the old list.
   *
   * <p>The request is sent even if the old and new lists are equal. The old list is only this
   * voter's view and may be stale or uncommitted, so the leader must confirm it.
   */
  private static void change(RaftClient raftClient, List<ReplicaOf> from, List<ReplicaOf> to)
      throws IOException {
    SetConfigurationRequest.Arguments change =
        SetConfigurationRequest.Arguments.newBuilder()
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .setServersInCurrentConf(peersOf(from))
            .setServersInNewConf(peersOf(to))
            .build();
    requireSuccess(() -> raftClient.admin().setConfiguration(change));
  }

  private List<ReplicaOf> currentVoters() throws IOException {
    List<ReplicaOf> voters = report().voters();
    if (voters.isEmpty()) {
      throw new IOException("this voter has not been added to the Raft group yet");
    }
    return voters;
  }

  /** The client for proposals. It is replaced when the voters or their leader change. */
  private synchronized RaftClient client(ReplicaOf leader) throws IOException {
    List<ReplicaOf> voters = currentVoters();
    RaftClient known = client;
    if (known != null && clientVoters.equals(voters) && leader.equals(clientLeader)) {
      return known;
    }
    if (known != null) {
      known.close();
    }
    RaftClient created = newClient(voters, PROPOSAL_MILLIS, leader);
    client = created;
    clientVoters = voters;
    clientLeader = leader;
    return created;
  }

  private RaftClient newClient(
      List<ReplicaOf> voters, int requestMillis, @Nullable ReplicaOf leader) {
    return settings
        .client(requestMillis)
        .setLeaderId(leader == null || !voters.contains(leader) ? null : idOf(leader))
        .setRaftGroup(groupOf(voters))
        .setRetryPolicy(
            RetryPolicies.retryUpToMaximumCountWithFixedSleep(
                RETRIES, RaftSettings.millis(RETRY_MILLIS)))
        .build();
  }

  @Override
  public void close() throws IOException {
    synchronized (this) {
      if (client != null) {
        client.close();
      }
    }
    server.close();
  }
}
