package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.PacketType;
import dev.millrace.engine.promotion.ReplicaFacts;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the election of a replica whose master has failed. Two other masters vote. */
class CandidacyTest {
  private final Member member = new Member("a");
  private final Node master = member.master("b", 1, 1);
  private final Node voter = member.master("c", 2, 2);
  private final Node other = member.master("d", 3, 3);
  private final Node otherShardReplica = member.replica("e", other);

  @BeforeEach
  void loseTheMaster() {
    member.roles.follow(master);
    member.durable.run();
    master.set(NodeFlag.FAILED, true);
    member.candidacy.advance();
    assertThat(member.sentTo(voter)).isEmpty();
    member.world.advance(1_000);
    member.candidacy.advance();
    member.durable.run();
  }

  @Test
  void shouldWinTheElectionWithAMajority() {
    assertThat(member.sentTo(voter)).containsExactly(PacketType.VOTE_REQUEST);
    assertThat(member.lastTo(voter).header().currentEpoch()).isEqualTo(4);
    member.candidacy.onVote(voter, 4);
    member.candidacy.onVote(voter, 4);
    assertThat(member.self.isReplica()).isTrue();
    member.candidacy.onVote(other, 4);
    assertThat(member.self.isMaster()).isTrue();
    assertThat(member.self.configEpoch()).isEqualTo(4);
    assertThat(member.known.slots.owner(1)).isEqualTo(member.self);
  }

  @Test
  void shouldNotLowerTheQuorumWhenMastersLeaveDuringAnElection() {
    Member candidate = new Member("a");
    Node failed = candidate.master("b", 1, 1);
    Node first = candidate.master("c", 2, 2);
    Node second = candidate.master("d", 3, 3);
    Node gone = candidate.master("f", 4, 4);
    Node goneToo = candidate.master("g", 5, 5);
    candidate.roles.follow(failed);
    failed.set(NodeFlag.FAILED, true);
    candidate.candidacy.advance();
    candidate.world.advance(1_000);
    candidate.candidacy.advance();
    candidate.roles.markReplica(gone, null);
    candidate.roles.markReplica(goneToo, null);
    candidate.known.countMasters();
    candidate.candidacy.onVote(first, 6);
    candidate.candidacy.onVote(second, 6);
    assertThat(candidate.known.majority()).isEqualTo(2);
    assertThat(candidate.self.isReplica()).isTrue();
  }

  @Test
  void shouldAnnounceItsOffsetToItsSiblingsBeforeTheElection() {
    Member candidate = new Member("a");
    Node failed = candidate.master("b", 1, 1);
    Node sibling = candidate.replica("c", failed);
    candidate.roles.follow(failed);
    candidate.durable.run();
    int sentBefore = candidate.sentTo(sibling).size();

    failed.set(NodeFlag.FAILED, true);
    candidate.candidacy.advance();

    assertThat(candidate.sentTo(sibling)).hasSize(sentBefore + 1).endsWith(PacketType.PONG);
  }

  @Test
  void aNodeThatForgotItsPromotionShouldResumeWithoutAnElectionUnlessItIsStuck() {
    Member restored = new Member("a");
    Node former = restored.master("b", 1, 1);
    restored.roles.follow(former);
    restored.receiveReplicaPong(former, restored.self, 2, 1);
    restored.world.advance(3_000);
    restored.host.stuck = true;
    restored.candidacy.advance();
    assertThat(restored.self.isReplica()).isTrue();

    restored.host.stuck = false;
    restored.candidacy.advance();

    assertThat(restored.known.slots.owner(1)).isEqualTo(restored.self);
    assertThat(restored.self.configEpoch()).isEqualTo(2);
  }

  @Test
  void shouldNotPromoteAStuckReplica() {
    member.host.stuck = true;

    member.candidacy.onVote(voter, 4);
    member.candidacy.onVote(other, 4);

    assertThat(member.self.isReplica()).isTrue();
  }

  @Test
  void shouldNotCountVotesOfEarlierEpochs() {
    member.candidacy.onVote(voter, 3);
    member.candidacy.onVote(other, 3);
    assertThat(member.self.isReplica()).isTrue();
  }

  @Test
  void aNewMasterShouldNotVoteInTheEpochInWhichItWasElected() {
    member.candidacy.onVote(voter, 4);
    member.candidacy.onVote(other, 4);
    member.votes.onRequest(otherShardReplica, Member.voteRequest(otherShardReplica, 4, true));
    member.durable.run();
    assertThat(member.sentTo(otherShardReplica)).doesNotContain(PacketType.VOTE);
  }

  @Test
  void shouldPromoteAStaleReplicaOnlyWhenForced() {
    member.host.ageMillis = 3_600_000;
    member.candidacy.onVote(voter, 4);
    member.candidacy.onVote(other, 4);
    assertThat(member.self.isReplica()).isTrue();

    member.changes.failover(Changes.Failover.FORCED);
    member.candidacy.onVote(voter, 5);
    member.candidacy.onVote(other, 5);
    assertThat(member.self.isMaster()).isTrue();
  }

  @Test
  void masterDowntimeShouldNotCountAsReplicaStaleness() {
    member.host.ageMillis = 15_000;
    member.candidacy.onVote(voter, 4);
    member.candidacy.onVote(other, 4);

    assertThat(member.self.isMaster()).isTrue();
  }

  @Test
  void anUnhealthyReplicaShouldRefuseAManualFailover() {
    master.set(NodeFlag.FAILED, false);
    member.host.obstacle = "its disk is full";

    assertThatThrownBy(() -> member.changes.failover(Changes.Failover.AGREED))
        .hasMessageContaining("its disk is full. CLUSTER FAILOVER FORCE");
  }

  @ParameterizedTest
  @CsvSource({"3600, true", "5, false"})
  void theMastersOfAMajorityShouldTellWhenTheMasterDied(long silentSeconds, boolean isPromoted) {
    member.host.ageMillis = 3_600_000;
    // After a pause, the replica reads packets that the master sent long ago.
    master.dataReceivedMillis = member.world.now();
    member.failures.addReport(master, voter, 3_600_000);
    member.failures.addReport(master, other, silentSeconds * 1000);
    member.candidacy.onVote(voter, 4);
    member.candidacy.onVote(other, 4);
    assertThat(member.self.isMaster()).isEqualTo(isPromoted);
  }

  @ParameterizedTest
  @CsvSource({"true, 5000, true", "true, 3600000, false", "false, 5000, false"})
  void aReplicaThatNeverReachedItsMasterShouldReplaceOnlyARecentlyPromotedSibling(
      boolean isSibling, long reignMillis, boolean isPromoted) {
    member.roles.checkMaster();
    Node next = member.replica("f", isSibling ? master : other);
    next.seenAsReplicaMillis = member.world.now() - reignMillis;
    assertThat(replacesWithoutHavingReached(next)).isEqualTo(isPromoted);
  }

  @ParameterizedTest
  @CsvSource({"100, true", "3600000, false"})
  void aPacketThatAPartitionDelayedShouldNotMakeAPromotionSeemRecent(
      long delayMillis, boolean isPromoted) {
    member.roles.checkMaster();
    Node next = member.replica("f", master);
    next.pingSentMillis = member.world.now() - delayMillis;
    member.receiveReplicaPong(next, master, 1, 1);
    assertThat(replacesWithoutHavingReached(next)).isEqualTo(isPromoted);
  }

  private boolean replacesWithoutHavingReached(Node next) {
    member.roles.markMaster(next);
    member.assign(next, 1, 1);
    member.roles.follow(next);
    next.set(NodeFlag.FAILED, true);
    member.host.linkUp = false;
    member.host.silenceMillis = ReplicaFacts.UNBOUNDED;
    member.host.ageMillis = 5_000;
    member.candidacy.onVote(voter, 4);
    member.candidacy.onVote(other, 4);
    return member.self.isMaster();
  }
}
