package dev.millrace.engine.consensus.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RegisterTest {
  private static final Leader A = new Leader("a", 1, "10.0.0.1:6379");
  private static final Leader B = new Leader("b", 1, "10.0.0.2:6379");
  private static final Leader C = new Leader("c", 1, "[::1]:6379");

  private final Register register = new Register();

  private boolean lead(long epoch, Leader leader) {
    return register.decide(new Proposal.Lead("g", "id", epoch, leader, false)).granted();
  }

  private boolean admit(Leader by, long version, Leader node) {
    return register
        .decide(new Proposal.Admit("g", "id", version, by, node.node(), node.address()))
        .granted();
  }

  private boolean dismiss(Leader by, long version, Leader node) {
    return register.decide(new Proposal.Dismiss("g", "id", version, by, node.node())).granted();
  }

  private Group group() {
    return Objects.requireNonNull(register.find("g"));
  }

  @Test
  void shouldLetOnlyOneNodeBootstrapAGroup() {
    assertThat(lead(2, A)).isFalse();
    assertThat(lead(1, A)).isTrue();
    assertThat(lead(1, A)).isTrue();
    assertThat(lead(1, B)).isFalse();
    assertThat(group().members()).containsOnlyKeys("a");
  }

  @Test
  void aChangeThatBreaksAnInvariantShouldBeNamedAndAForcedTakeoverShouldNot() {
    Group before = Group.createdBy(A, "id", 1).with("b", B.address()).committedUpTo(100);

    assertThat(before.brokenBy(before.ledBy(B))).isNull();
    assertThat(before.brokenBy(before.ledAloneBy(C))).isNull();
    assertThat(before.brokenBy(before.ledBy(C))).contains("in-sync");
    assertThat(before.brokenBy(before.ledBy(B).ledBy(B))).contains("follows the last");
    assertThat(before.brokenBy(Group.createdBy(B, "id", 1))).contains("one leader");
    assertThat(before.brokenBy(Group.createdBy(A, "id", 1))).contains("commit offset");
  }

  @Test
  void shouldElectOneInSyncReplicaPerEpoch() {
    assertThat(lead(1, A)).isTrue();
    assertThat(lead(2, B)).isFalse();
    assertThat(admit(A, group().version(), B)).isTrue();
    assertThat(admit(A, group().version(), C)).isTrue();
    assertThat(lead(3, B)).isFalse();
    assertThat(lead(2, B)).isTrue();
    assertThat(lead(2, C)).isFalse();

    // The former leader may have unreplicated writes, so it must resync before it counts as an
    // in-sync replica.
    assertThat(group().members()).containsOnlyKeys("b", "c");
    assertThat(lead(3, A)).isFalse();
  }

  @Test
  void shouldAcceptACandidateOnlyIfItIsInSyncAndHasTheCurrentEpoch() {
    assertThat(lead(1, A)).isTrue();
    assertThat(admit(A, group().version(), B)).isTrue();
    assertThat(register.decide(new Proposal.Stand("g", "id", 1, "b", 7)).granted()).isTrue();
    assertThat(register.decide(new Proposal.Stand("g", "id", 1, "c", 9)).granted()).isFalse();
    assertThat(register.decide(new Proposal.Stand("g", "id", 2, "b", 9)).granted()).isFalse();
    assertThat(group().candidates()).containsExactly(java.util.Map.entry("b", 7L));
  }

  /**
   * The leader proposes node C as an in-sync replica, and crashes. After restarting, it commits
   * writes without waiting for C. If the old proposal were still accepted, C could be elected
   * without those writes.
   */
  @Test
  void shouldRejectProposalsFromAnEarlierIncarnationOfTheLeader() {
    assertThat(lead(1, A)).isTrue();
    long version = group().version();
    Leader again = new Leader("a", 2, A.address());
    assertThat(admit(again, version, C)).isFalse();
    assertThat(lead(2, again)).isTrue();

    assertThat(admit(A, version, C)).isFalse();
    assertThat(admit(A, group().version(), C)).isFalse();
    assertThat(admit(again, group().version(), C)).isTrue();
  }

  /**
   * The leader proposes to add node B to the in-sync replicas, but the proposal is delayed.
   * Meanwhile the leader removes B, and stops waiting for B's ACKs. The voters must reject the late
   * proposal, because B may now lack committed writes.
   */
  @Test
  void shouldRejectAProposalWithAStaleVersion() {
    assertThat(lead(1, A)).isTrue();
    long version = group().version();
    assertThat(dismiss(A, version, B)).isTrue();
    assertThat(admit(A, version, B)).isFalse();
    assertThat(dismiss(A, group().version(), A)).isFalse();
  }

  @Test
  void aForcedTakeoverShouldLeaveOnlyTheNewLeaderInSync() {
    assertThat(lead(1, A)).isTrue();
    assertThat(register.decide(new Proposal.Lead("g", "id", 2, C, true)).granted()).isTrue();
    assertThat(group().members()).containsOnlyKeys("c");
    assertThat(register.decide(new Proposal.Lead("lost", "id", 8, C, true)).granted()).isTrue();
  }

  @Test
  void shouldRoundTripStateAndReplies() {
    assertThat(lead(1, A)).isTrue();
    assertThat(admit(A, group().version(), C)).isTrue();
    assertThat(register.decide(new Proposal.Stand("g", "id", 1, "c", 7)).granted()).isTrue();
    Register read = new Register();
    read.restore(register.lines());
    assertThat(read.all()).isEqualTo(register.all());
    Answer answer = new Answer(true, group());
    assertThat(Answer.of(answer.tokens())).isEqualTo(answer);
    assertThat(Answer.of(new Answer(false, null).tokens())).isEqualTo(new Answer(false, null));
  }

  @Test
  void shouldRoundTripProposalsAndRejectMalformedInput() {
    List<Proposal> all =
        List.of(
            new Proposal.Stand("g", "id", 3, "n", 5),
            new Proposal.Lead("g", "id", 3, A, false),
            new Proposal.Lead("g", "id", 3, C, true),
            new Proposal.Admit("g", "id", 3, A, "n", "h:1"),
            new Proposal.Dismiss("g", "id", 3, A, "n"));
    for (Proposal proposal : all) {
      List<String> words = proposal.tokens();
      assertThat(Proposal.of(words)).isEqualTo(proposal);
      assertThat(Proposal.of(words.subList(1, words.size()))).isNull();
      assertThat(Proposal.of(words.subList(0, words.size() - 1))).isNull();
    }
    assertThat(Proposal.of(List.of())).isNull();
    assertThat(Proposal.of(List.of("stand", "g", "id", "x", "n", "5"))).isNull();
    assertThat(Proposal.of(List.of("stand", "g g", "id", "1", "n", "5"))).isNull();
  }

  @Test
  void shouldNotElectANodeBehindTheCommitOffset() {
    Group led =
        Objects.requireNonNull(register.decide(new Proposal.Lead("h", "id", 1, A, false)).group());
    Proposal checkpoint = new Proposal.Checkpoint("h", "id", led.version(), A, 100);
    assertThat(Proposal.of(checkpoint.tokens())).isEqualTo(checkpoint);
    assertThat(register.decide(checkpoint).granted()).isTrue();
    register.restore(register.lines());
    Proposal lead = new Proposal.Lead("h", "id", 2, new Leader(A.node(), 9, A.address()), false);
    assertThat(register.decide(new Proposal.Stand("h", "id", 1, A.node(), 99)).granted()).isTrue();
    assertThat(register.decide(lead).granted()).isFalse();
    assertThat(register.decide(new Proposal.Stand("h", "id", 1, A.node(), 100)).granted()).isTrue();
    assertThat(register.decide(lead).granted()).isTrue();
  }

  @Test
  void shouldLoadOldSnapshotsWithoutCommitOffsets() {
    register.restore(List.of("old id 3 12884901889 a 2 a:1 2 a a:1 b b:1 b 77"));
    Group group = Objects.requireNonNull(register.find("old"));
    assertThat(group.members()).containsOnlyKeys("a", "b");
    assertThat(group.candidates()).containsOnlyKeys("b");
    assertThat(group.committed()).isZero();
  }
}
