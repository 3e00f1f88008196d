package dev.millrace.engine.consensus.voter;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.ReplicaOf;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class MembershipRulesTest {
  private static final ReplicaOf A = new ReplicaOf("127.0.0.1", 1);
  private static final ReplicaOf B = new ReplicaOf("127.0.0.1", 2);
  private static final ReplicaOf C = new ReplicaOf("127.0.0.1", 3);

  @Test
  void shouldRejectAnAliasOfAnExistingVoter() {
    OwnAddress.Resolver resolver = _ -> InetAddress.getLoopbackAddress();
    assertThatThrownBy(() ->
            MembershipRules.requireNoAlias(new ReplicaOf("alias", 2), List.of(A, B), resolver))
        .hasMessage("alias:2 is another name of the voter 127.0.0.1:2");
    assertThatCode(() -> MembershipRules.requireNoAlias(B, List.of(A, B), resolver))
        .doesNotThrowAnyException();
  }

  @Test
  void shouldAllowRemovingAVoterOnlyIfAQuorumRemainsReachable() {
    List<VoterReport> all =
        List.of(
            VoterReport.of(A, VoterState.LEADER),
            VoterReport.of(B, VoterState.FOLLOWER),
            VoterReport.of(C, VoterState.UNREACHABLE));
    assertThatThrownBy(() -> MembershipRules.requireQuorumWithout(A, all))
        .hasMessageContaining("first start or remove 127.0.0.1:3");
    assertThatCode(() -> MembershipRules.requireQuorumWithout(C, all)).doesNotThrowAnyException();
  }
}
