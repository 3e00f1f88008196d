package dev.millrace.engine.cluster.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.state.MasterData.Finding;
import dev.millrace.engine.cluster.wire.PacketType;
import dev.millrace.engine.promotion.ReplicaFacts;
import org.junit.jupiter.api.Test;

/** Tests a replica that was in sync, and then finds that its master has lost data. */
class MasterDataTest {
  private final Member member = new Member("a");
  private final MasterData data = member.known.masterData;
  private final Node master = member.master("b", 5, 1);
  private final Node voter = member.master("c", 6, 2);

  MasterDataTest() {
    member.roles.follow(master);
    member.roles.checkMaster();
  }

  private void advance(long millis) {
    for (long passed = 0; passed < millis; passed += 100) {
      member.world.advance(100);
      member.candidacy.advance();
      member.durable.run();
    }
  }

  @Test
  void shouldStartAFailoverWhenTheMasterLostData() {
    requireNonNull(master.outbound()).pongsReceived++;
    assertThat(data.checked(master.id(), Finding.BEHIND)).isTrue();

    advance(30_000);

    assertThat(member.sentTo(master))
        .startsWith(PacketType.HANDOVER)
        .containsOnlyOnce(PacketType.HANDOVER);
    assertThat(member.lastTo(voter).type()).isEqualTo(PacketType.VOTE_REQUEST);
    assertThat(member.lastTo(voter).header().forced()).isTrue();
  }

  @Test
  void shouldStillRejectAStaleMasterAfterARestart() throws NodesFileException {
    assertThat(member.restarted().masterData.checked(master.id(), Finding.BEHIND)).isTrue();
  }

  @Test
  void shouldAcceptOlderDataIfTheMasterWasReelected() {
    assertThat(data.checked(master.id(), Finding.BEHIND)).isTrue();

    master.configEpoch = 8;
    advance(3_000);

    assertThat(data.checked(master.id(), Finding.BEHIND)).isFalse();
    assertThat(member.sentTo(voter)).isEmpty();
  }

  @Test
  void shouldTrackTheMastersEpochWhileInSync() {
    master.configEpoch = 8;
    member.roles.checkMaster();

    assertThat(data.checked(master.id(), Finding.BEHIND)).isTrue();
  }

  @Test
  void shouldAcceptOlderDataFromANewMaster() throws NodesFileException {
    member.roles.follow(voter);

    assertThat(data.checked(voter.id(), Finding.BEHIND)).isFalse();
    assertThat(member.restarted().masterData.checked(voter.id(), Finding.BEHIND)).isFalse();
    assertThat(member.restarted().masterData.checked(voter.id(), Finding.FOREIGN)).isFalse();
  }

  @Test
  void aLinkThatWasUpOnlyBetweenTwoChecksShouldCountAsASync() {
    member.roles.follow(voter);
    member.host.linkUp = false;
    member.host.silenceMillis = ReplicaFacts.UNBOUNDED;
    member.roles.checkMaster();
    assertThat(data.checked(voter.id(), Finding.BEHIND)).isFalse();

    member.host.silenceMillis = 50;
    member.roles.checkMaster();

    assertThat(data.checked(voter.id(), Finding.BEHIND)).isTrue();
  }

  @Test
  void aReplicaThatLagsShouldReconnectOnceWhenItSeesItsMasterStart() {
    data.onState(true);
    data.onState(false);
    assertThat(member.host.reconnects).isZero();

    data.onState(true);
    member.host.ageMillis = 20_000;
    data.onState(false);
    data.onState(false);

    assertThat(member.host.reconnects).isEqualTo(1);
  }

  @Test
  void shouldAcceptAStaleMasterIfTheOperatorRunsClusterReplicate() {
    assertThat(data.checked(master.id(), Finding.BEHIND)).isTrue();

    member.changes.replicate(master.id());

    assertThat(data.checked(master.id(), Finding.BEHIND)).isFalse();
  }

  @Test
  void shouldWaitForTheOperatorIfTheMasterHasDiverged() {
    requireNonNull(master.outbound()).pongsReceived++;
    assertThat(data.checked(master.id(), Finding.DIVERGED)).isTrue();

    advance(30_000);

    assertThat(member.sentTo(master)).isEmpty();
    assertThat(member.sentTo(voter)).isEmpty();
    assertThat(data.fault())
        .contains("CLUSTER FAILOVER FORCE", "CLUSTER REPLICATE " + master.id())
        .doesNotContain(":");
  }

  @Test
  void shouldRejectAMasterThatRestartedEmptyUntilItsIdsShowTheOldData() {
    assertThat(data.checked(master.id(), Finding.BEHIND)).isTrue();
    assertThat(data.checked(master.id(), Finding.INTACT)).isFalse();

    assertThat(data.checked(master.id(), Finding.FOREIGN)).isTrue();
    assertThat(data.checked(master.id(), Finding.INCONCLUSIVE)).isTrue();
    assertThat(data.checked(master.id(), Finding.INTACT)).isFalse();
  }

  @Test
  void shouldStartAFailoverIfARestoredMasterClaimsToBeAReplica() {
    member.receiveReplicaPong(master, member.self, 1);
    advance(1_000);
    member.receiveReplicaPong(master, member.self, 5);
    advance(3_000);

    assertThat(member.lastTo(voter).type()).isEqualTo(PacketType.VOTE_REQUEST);
    assertThat(member.lastTo(voter).header().forced()).isTrue();
    assertThat(member.lastTo(voter).header().slots()).isEqualTo(Member.slots(1));
  }

  @Test
  void shouldStartAFailoverIfTheMasterClaimsToBeAReplicaOfARemovedNode() {
    Node removed = member.master("d", 1);
    member.known.forget(removed);

    member.receiveReplicaPong(master, removed, 1, 1);
    advance(1_000);
    member.receiveReplicaPong(master, removed, 1, 1);
    advance(3_000);

    assertThat(member.lastTo(voter).type()).isEqualTo(PacketType.VOTE_REQUEST);
  }

  @Test
  void shouldFollowTheMasterToAnotherShardOnlyAfterItsSlotsAreReassigned() {
    member.host.slotsWithKeys.set(1);
    member.receiveReplicaPong(master, voter, 6, 2);
    member.roles.checkMaster();

    assertThat(member.self.master()).isSameAs(master);
    assertThat(data.isMasterInDoubt()).isTrue();
    assertThat(data.fault()).contains("TAKEOVER").doesNotContain(":");

    member.assign(voter, 7, 1);
    member.roles.checkMaster();

    assertThat(member.self.master()).isSameAs(voter);
    assertThat(data.fault()).isEmpty();
  }

  @Test
  void aNewReplicaShouldCountAsSyncedOnlyWhenConnectedAndCaughtUp() {
    master.offset = 100;
    requireNonNull(master.outbound()).pongsReceived++;
    member.host.offset = 99;
    member.roles.checkMaster();
    assertThat(member.known.firstSync.isDone()).isFalse();

    member.host.offset = 100;
    member.host.linkUp = false;
    member.roles.checkMaster();
    assertThat(member.known.firstSync.isDone()).isFalse();

    master.offset = 500;
    member.host.linkUp = true;
    member.roles.checkMaster();
    assertThat(member.known.firstSync.isDone()).isTrue();

    member.roles.follow(voter);
    assertThat(member.known.firstSync.isDone()).isFalse();
  }

  @Test
  void oneDelayedPacketShouldNotTriggerAFailover() {
    member.receiveReplicaPong(master, member.self, 1);
    advance(30_000);

    assertThat(master.hasSlots()).isTrue();
    assertThat(member.sentTo(voter)).isEmpty();
  }

  @Test
  void shouldAcceptTheDemotionOfAMasterThatReportsAHigherEpoch() {
    member.receiveReplicaPong(master, member.self, 7);
    advance(1_000);
    member.receiveReplicaPong(master, member.self, 7);
    advance(3_000);

    assertThat(master.isReplica()).isTrue();
    assertThat(member.sentTo(voter)).isEmpty();
  }
}
