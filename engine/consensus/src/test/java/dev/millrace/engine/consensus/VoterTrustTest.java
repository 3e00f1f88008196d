package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class VoterTrustTest {
  private static final Set<String> NAMES = Set.of("a:1", "b:1", "c:1");
  private static final VoterIdentity OURS = new VoterIdentity("ours", "g1", NAMES);
  private static final VoterIdentity THEIRS = new VoterIdentity("theirs", "g2", NAMES);

  @Test
  void shouldTrustASingleVoterOnlyIfItReportsTheExpectedGroupId() {
    VoterTrust trust = new VoterTrust(NAMES, () -> "g1");
    assertThat(trust.isProven(OURS)).isTrue();
    assertThat(trust.isProven(THEIRS)).isFalse();
    assertThat(trust.isBacked(THEIRS, List.of(THEIRS), true)).isFalse();
  }

  @Test
  void aNewNodeShouldTrustOnlyAMajorityOfVoters() {
    VoterTrust trust = new VoterTrust(NAMES, () -> "");
    List<VoterIdentity> replies = List.of(THEIRS, OURS, OURS);
    assertThat(trust.isProven(new VoterIdentity("theirs", "", NAMES))).isFalse();
    assertThat(trust.isBacked(THEIRS, replies, true)).isFalse();
    assertThat(trust.isBacked(OURS, replies, false)).isTrue();
  }

  @Test
  void shouldCompareVoterListsIfVotersHaveNoDeploymentId() {
    VoterTrust trust = new VoterTrust(NAMES, () -> "");
    VoterIdentity ours = new VoterIdentity("", "g1", NAMES);
    VoterIdentity theirs = new VoterIdentity("", "g2", Set.of("c:1", "d:1", "e:1"));
    assertThat(trust.isBacked(theirs, List.of(theirs, ours, OURS), true)).isFalse();
    assertThat(trust.isBacked(ours, List.of(theirs, ours, OURS), true)).isTrue();
  }

  @Test
  void shouldTrustAWipedVoterButNotAVoterOfAnotherDeployment() {
    VoterTrust trust = new VoterTrust(Set.of("alias:1"), () -> "g1");
    assertThat(trust.isProven(new VoterIdentity("ours", "g1", Set.of("a:1")))).isTrue();
    VoterIdentity refounded = new VoterIdentity("new", "", Set.of("a:1"));
    VoterIdentity stranger = new VoterIdentity("theirs", "g2", Set.of("x:1"));
    assertThat(trust.isBacked(refounded, List.of(refounded), true)).isTrue();
    assertThat(trust.isBacked(stranger, List.of(stranger), true)).isFalse();
  }

  @Test
  void shouldAllowConfiguredVotersThatHaveNotJoinedYet() {
    VoterTrust trust = new VoterTrust(NAMES, () -> "");
    VoterIdentity only = new VoterIdentity("ours", "", Set.of("a:1"));
    VoterIdentity waiting = new VoterIdentity("", "", Set.of());
    assertThat(trust.isBacked(only, List.of(only), false)).isFalse();
    assertThat(trust.isBacked(only, List.of(only, waiting), true)).isTrue();
    assertThat(trust.isBacked(only, List.of(only, THEIRS), true)).isFalse();
  }

  @Test
  void shouldRoundTripTheVoterIdentity() {
    for (VoterIdentity each : List.of(OURS, new VoterIdentity("", "", Set.of()))) {
      assertThat(VoterIdentity.of(each.line())).isEqualTo(each);
    }
  }
}
