package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.PacketType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class VotesTest {
  private final Member voter = new Member("a");
  private final Node master = voter.master("b", 2, 1, 2);
  private final Node other = voter.master("c", 3, 3);
  private final Node replica = voter.replica("d", master);
  private final Node sibling = voter.replica("e", master);
  private final Node otherShardReplica = voter.replica("f", other);

  @BeforeEach
  void giveSlotsToTheVoter() {
    voter.assign(voter.self, 1, 0);
    master.set(NodeFlag.FAILED, true);
    other.set(NodeFlag.FAILED, true);
  }

  private void requestVote(Node candidate, long epoch) {
    requestVote(candidate, epoch, false);
  }

  private void requestVote(Node candidate, long epoch, boolean forced) {
    voter.known.observeEpoch(epoch);
    voter.votes.onRequest(candidate, Member.voteRequest(candidate, epoch, forced));
    voter.durable.run();
  }

  @Test
  void shouldVoteOncePerEpoch() {
    requestVote(replica, 4);
    requestVote(otherShardReplica, 4);
    assertThat(voter.sentTo(replica)).containsExactly(PacketType.VOTE);
    assertThat(voter.sentTo(otherShardReplica)).isEmpty();
    requestVote(otherShardReplica, 5);
    assertThat(voter.sentTo(otherShardReplica)).containsExactly(PacketType.VOTE);
  }

  @Test
  void shouldPersistAVoteBeforeSendingIt() {
    voter.world.slowDisk();
    requestVote(replica, 4);
    assertThat(voter.world.written).endsWith("lastVoteEpoch 4\n");
    assertThat(voter.sentTo(replica)).isEmpty();
    voter.world.completeWrite(null);
    assertThat(voter.sentTo(replica)).containsExactly(PacketType.VOTE);
  }

  @Test
  void shouldNotVoteInAStaleEpoch() {
    voter.known.observeEpoch(5);
    requestVote(replica, 4);
    assertThat(voter.sentTo(replica)).isEmpty();
  }

  @Test
  void shouldVoteToReplaceAHealthyMasterOnlyInAManualFailover() {
    master.set(NodeFlag.FAILED, false);
    requestVote(replica, 4);
    assertThat(voter.sentTo(replica)).isEmpty();
    requestVote(replica, 4, true);
    assertThat(voter.sentTo(replica)).containsExactly(PacketType.VOTE);
  }

  @Test
  void shouldVoteOncePerShardWithinTwoNodeTimeouts() {
    requestVote(replica, 4);
    voter.world.advance(2 * Member.TIMEOUT_MILLIS - 1);
    requestVote(sibling, 5);
    assertThat(voter.sentTo(sibling)).isEmpty();
    voter.world.advance(1);
    requestVote(sibling, 5);
    assertThat(voter.sentTo(sibling)).containsExactly(PacketType.VOTE);
  }

  @Test
  void shouldNotVoteForACandidateWithAStaleSlotClaim() {
    var outdated = Member.voteRequest(replica, 4, false);
    voter.assign(voter.master("g", 4), 4, 2);
    voter.votes.onRequest(replica, outdated);
    assertThat(voter.sentTo(replica)).isEmpty();
  }

  @Test
  void shouldVoteOnlyForReplicasOfKnownMasters() {
    requestVote(other, 4);
    sibling.setMaster(null);
    requestVote(sibling, 4);
    assertThat(voter.sentTo(other)).isEmpty();
    assertThat(voter.sentTo(sibling)).isEmpty();
  }

  @Test
  void shouldNotVoteWithoutSlots() {
    voter.known.slots.free(0);
    requestVote(replica, 4);
    assertThat(voter.sentTo(replica)).isEmpty();
  }

  @Test
  void shouldVoteForManualFailoversInQuickSuccession() {
    requestVote(replica, 4, true);
    requestVote(replica, 5, true);
    assertThat(voter.sentTo(replica)).containsExactly(PacketType.VOTE, PacketType.VOTE);
  }
}
