package dev.millrace.engine.consensus.voter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.ReplicaOf;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status.Code;
import org.junit.jupiter.api.Test;

/** Tests which Raft calls voter A accepts, in a deployment with voters B and C. */
class DeploymentTest {
  private static final ReplicaOf A = new ReplicaOf("a", 1);
  private static final ReplicaOf B = new ReplicaOf("b", 1);
  private static final ReplicaOf C = new ReplicaOf("::1", 1);
  private static final ReplicaOf STRANGER = new ReplicaOf("x", 1);
  private static final List<ReplicaOf> ALL = List.of(A, B, C);
  private static final String NONE = Deployment.NO_ID;

  private String ownId = NONE;
  private final List<String> log = new ArrayList<>();
  private final Deployment deployment = new Deployment(() -> ownId, ALL);
  private final PeerFaults faults = new PeerFaults(log::add);
  private final DeploymentGuard guard = new DeploymentGuard(A, deployment, faults);

  private Code call(MethodDescriptor<?, ?> method, ReplicaOf from, String id, ReplicaOf to) {

    Metadata headers =
        new RaftPortGuard(List.of(), () -> false, from.text(), _ -> true)
            .withCredentials(new Metadata());
    new DeploymentGuard(from, new Deployment(() -> id, ALL), faults).withDeploymentId(headers);
    AppendEntriesRequestProto request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder().setReplyId(RaftPeers.idOf(to).toByteString()))
            .build();
    return guard.check(method, headers, RaftPeers.addresseeOf(request)).getCode();
  }

  private Code append(ReplicaOf from, String id, ReplicaOf to) {
    return call(RaftServerProtocolServiceGrpc.getAppendEntriesMethod(), from, id, to);
  }

  private Code append(ReplicaOf from, String id) {
    return append(from, id, A);
  }

  @Test
  void shouldRejectCallsFromAnotherDeployment() {
    ownId = "ours";
    assertThat(append(B, "ours")).isEqualTo(Code.OK);
    assertThat(append(B, "theirs")).isEqualTo(Code.PERMISSION_DENIED);
    assertThat(append(B, "theirs")).isEqualTo(Code.PERMISSION_DENIED);
    assertThat(log).singleElement().asString().contains("b:1", "another deployment");
  }

  @Test
  void shouldRefuseCallsThatAreMeantForAnotherVoter() {
    assertThat(append(B, NONE, C)).isEqualTo(Code.PERMISSION_DENIED);
    ownId = "ours";
    assertThat(append(B, "ours", C)).isEqualTo(Code.PERMISSION_DENIED);
  }

  @Test
  void shouldAcceptConfiguredVotersBeforeADeploymentIdExists() {
    assertThat(append(C, NONE)).isEqualTo(Code.OK);
    assertThat(append(STRANGER, NONE)).isEqualTo(Code.ABORTED);
  }

  @Test
  void aWipedVoterShouldAcceptEntriesOnlyAfterVerifyingTheDeploymentId() {
    assertThat(guard.takeVerificationRequest()).isTrue();
    assertThat(guard.takeVerificationRequest()).isFalse();
    assertThat(append(B, "ours")).isEqualTo(Code.ABORTED);
    assertThat(guard.takeVerificationRequest()).isTrue();
    deployment.replied(B, "ours");
    assertThat(append(B, "ours")).isEqualTo(Code.OK);
    assertThat(append(B, "theirs")).isEqualTo(Code.ABORTED);
    assertThat(append(B, NONE)).isEqualTo(Code.ABORTED);
  }

  @Test
  void appendEntriesShouldRequireADeploymentIdUnlessTheSenderHasNone() {
    ownId = "ours";
    assertThat(append(B, NONE)).isEqualTo(Code.ABORTED);
    deployment.replied(B, "ours");
    assertThat(append(B, NONE)).isEqualTo(Code.ABORTED);
    assertThat(call(AdminProtocolServiceGrpc.getGroupInfoMethod(), B, NONE, A)).isEqualTo(Code.OK);
    deployment.replied(B, NONE);
    assertThat(append(B, NONE)).isEqualTo(Code.OK);
  }

  private static List<VoterReport> others(VoterState stateOfC) {
    return List.of(VoterReport.of(B, VoterState.FOLLOWER), VoterReport.of(C, stateOfC));
  }

  @Test
  void shouldProposeADeploymentIdOnlyOnceAllVotersReply() {
    deployment.replied(B, NONE);
    assertThat(deployment.idToPropose(others(VoterState.UNREACHABLE), false)).isNull();
    assertThat(deployment.idToPropose(others(VoterState.UNREACHABLE), true)).isNotEmpty();

    deployment.replied(C, NONE);
    String id = String.valueOf(deployment.idToPropose(others(VoterState.FOLLOWER), false));
    assertThat(DeploymentIdFile.idIn(DeploymentIdFile.lineOf(id))).isEqualTo(id);
  }

  @Test
  void shouldReuseAnExistingDeploymentId() {
    deployment.replied(B, "ours");
    deployment.replied(C, NONE);
    assertThat(deployment.idToPropose(others(VoterState.FOLLOWER), false)).isNull();
    ownId = "ours";
    assertThat(deployment.idToPropose(others(VoterState.FOLLOWER), false)).isEqualTo("ours");
    deployment.replied(C, "ours");
    assertThat(deployment.idToPropose(others(VoterState.FOLLOWER), false)).isNull();
  }

  @Test
  void shouldIgnoreTheVoterListOfAnotherDeployment() {
    assertThat(OtherVoters.known(ALL, A, _ -> List.of(STRANGER))).isEmpty();
    assertThat(OtherVoters.known(ALL, A, Map.of(B, List.of(B, STRANGER), C, ALL)::get))
        .isEqualTo(ALL);
    assertThat(OtherVoters.known(ALL, A, Map.of(B, List.of(B), C, List.of(B, C))::get))
        .as("A is yet to be added")
        .containsExactly(B, C);
  }

  @Test
  void shouldLogDnsFailuresOncePerOutage() {
    for (int outage = 0; outage < 2; outage++) {
      faults.unresolved(B);
      faults.unresolved(B);
      faults.replied(B);
      faults.replied(B);
    }
    assertThat(log).hasSize(4);
    assertThat(log.get(2)).contains("b:1", "does not resolve");
  }
}
