package dev.millrace.engine.replication.absent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.retention.Claim;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.protocol.DroppedReplies;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.Replicas;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the master's list of absent replicas, which are replicas that have disconnected and not yet
 * returned.
 */
class ReplicasTest {
  private static final ReplicationId ID = ReplicationId.parse("a".repeat(40));
  private static final ReplicationId FOREIGN = ReplicationId.parse("b".repeat(40));

  private final ReplyPool pool = new ReplyPool();
  private final Replicas replicas = new Replicas();
  private long nowMillis;

  @AfterEach
  void close() {
    pool.close();
  }

  private Replica sendsPsync(String host, int port, @Nullable ReplicationId id, long offset) {
    Replica replica =
        replicas.of(new Client(1, null, new ReplyWriter(pool, new DroppedReplies()), 0));
    replica.options().announcedAddress(host);
    replica.options().listeningPort(port);
    replicas.reconnected(replica, id, offset, nowMillis);
    replica.follows(ID);
    replicas.attach(replica);
    replica.enter(Replica.State.ONLINE);
    return replica;
  }

  private Replica resumes(String host, int port, long offset) {
    Replica replica = sendsPsync(host, port, ID, offset);
    replica.acknowledged(offset, -1, nowMillis);
    return replica;
  }

  private Replica syncs(String host, int port, long offset) {
    Replica replica = sendsPsync(host, port, null, -1);
    replica.acknowledged(offset, -1, nowMillis);
    return replica;
  }

  private void disconnects(Replica replica) {
    replicas.detach(replica, 100, nowMillis);
  }

  private List<Claim> claims() {
    return replicas.absent().graces().stream().map(Grace::claim).toList();
  }

  private List<String> absent() {
    return replicas.absent().all().stream()
        .map(each -> each.address().text() + "@" + each.offset())
        .toList();
  }

  @Test
  void shouldListAReplicaAsAbsentUntilReconnected() {
    disconnects(syncs("a", 1, 10));
    disconnects(syncs("b", 1, 10));
    assertThat(absent()).containsExactly("a:1@10", "b:1@10");
    resumes("b", 1, 10);
    assertThat(absent()).containsExactly("a:1@10");
    sendsPsync("a", 1, null, -1);
    assertThat(absent()).isEmpty();
  }

  @Test
  void aNodeThatHasLeftItsGroupShouldNotBeInheritedAtAPromotion() {
    syncs("a", 1, 10);
    syncs("b", 1, 10);
    String list = replicas.listForMaster(new ReplicaOf("master", 1), ID, nowMillis);
    Replicas successor = new Replicas();
    successor.inherited().learn(list, "master", nowMillis);

    successor.forgetNode("a:1", nowMillis);
    successor.inherited().takeOver(ReplicationHistory.startingWith(ID), 10, nowMillis);

    assertThat(successor.absent().all())
        .map(each -> each.address().text())
        .containsExactly("master:1", "b:1");
  }

  @Test
  void theAofShouldBeKeptFromWhereAnAbsentReplicaIsWithAnotherServer() {
    disconnects(syncs("a", 1, 10));
    AbsentReplica elsewhere = replicas.absent().all().getFirst().withOffset(70);

    replicas.absent().followsAnother(elsewhere, 100, nowMillis);

    assertThat(claims()).containsExactly(new Claim(70, 100));
  }

  @Test
  void aFormerMasterShouldKeepNothingForAReplicaThatItsNewMasterDoesNotList() {
    replicas.inherited().takeOver(ReplicationHistory.startingWith(ID), 0, nowMillis);
    disconnects(syncs("a", 1, 10));

    replicas.linked(nowMillis);
    replicas.inherited().learn(null, "master", nowMillis);

    assertThat(claims()).isEmpty();
    assertThat(replicas.inherited().claims(nowMillis, 1000)).isEmpty();
  }

  @Test
  void aFormerMasterShouldKeepTheAofForItsAbsentReplicaUntilItsNewMasterSendsAList() {
    replicas.inherited().takeOver(ReplicationHistory.startingWith(ID), 0, nowMillis);
    disconnects(syncs("a", 1, 10));

    replicas.linked(nowMillis);
    // The link breaks before a list arrives, and comes up again.
    replicas.linked(nowMillis);

    assertThat(replicas.inherited().claims(nowMillis, 1000)).containsExactly(new Claim(10, 100));
  }

  @Test
  void theGraceOfAMastersConnectedReplicaShouldCountFromTheLatestListOrStart() {
    syncs("a", 1, 10);
    InheritedReplicas inherited = new Replicas().inherited();
    nowMillis = 1_000_000;

    inherited.learn(replicas.listForMaster(new ReplicaOf("m", 1), ID, nowMillis), "m", nowMillis);

    assertThat(inherited.claims(nowMillis + 60_000, 60_000)).hasSize(1);
    assertThat(inherited.claims(nowMillis + 70_000, 60_000)).isEmpty();
    inherited.restore(
        new ReplicasFile.Content(false, false, List.of(), inherited.all()), 100, 2_000_000);
    assertThat(inherited.claims(2_060_000, 60_000)).hasSize(1);
  }

  @Test
  void onlySyncedReplicasWithAListeningPortShouldBeListedAsAbsent() {
    disconnects(syncs("a", 1, 10));
    disconnects(resumes("tool", 0, 10));
    disconnects(sendsPsync("b", 1, null, -1));
    assertThat(absent()).containsExactly("a:1@10");
  }

  @Test
  void shouldRecognizeAReplicaAfterAnAddressChange() {
    disconnects(syncs("a", 1, 10));
    disconnects(syncs("b", 2, 20));
    sendsPsync("stranger", 2, FOREIGN, 20);
    resumes("behind", 2, 19);
    resumes("ahead", 2, 21);
    assertThat(absent()).hasSize(2);
    resumes("b-moved", 1, 20);
    assertThat(absent()).containsExactly("a:1@10");
    resumes("a-moved", 3, 10);
    assertThat(absent()).isEmpty();
  }

  @Test
  void aReplicaAtANewAddressShouldLeaveAllEntriesThatCouldBeItsOwn() {
    disconnects(syncs("a", 1, 10));
    disconnects(syncs("b", 1, 10));
    disconnects(syncs("c", 2, 10));
    resumes("moved", 1, 10);
    resumes("moved", 2, 10);
    assertThat(absent()).containsExactly("a:1@10", "b:1@10", "c:2@10");
  }

  @Test
  void aReplicaWhoseOldConnectionIsStillOpenShouldNotTakeAnotherOffTheList() {
    disconnects(syncs("away", 1, 10));
    List<Replica> silent = List.of(syncs("a", 1, 10), syncs("b", 1, 20), syncs("c", 1, 20));
    nowMillis += 10_000;
    resumes("a-moved", 1, 10);
    resumes("c-moved", 1, 20);
    silent.forEach(this::disconnects);
    assertThat(absent()).containsExactly("away:1@10", "a:1@10", "b:1@20", "c:1@20");
  }

  @Test
  void closingAStaleConnectionShouldNotMarkAReplicaAbsent() {
    disconnects(syncs("away", 1, 10));
    Replica stale = syncs("a", 1, 10);
    Replica staleOfMoved = syncs("b", 1, 20);
    nowMillis += 10_000;
    resumes("a", 1, 10);
    resumes("b-moved", 1, 20);
    disconnects(stale);
    disconnects(staleOfMoved);
    assertThat(absent()).containsExactly("away:1@10");
  }

  @Test
  void shouldDistinguishLiveReplicasAtTheSameOffset() {
    Replica recent = syncs("recent", 1, 10);
    resumes("b", 1, 10);
    Replica slow = syncs("slow", 1, 20);
    nowMillis += 10_000;
    resumes("c", 1, 20);
    slow.acknowledged(30, -1, nowMillis);
    disconnects(recent);
    disconnects(slow);
    assertThat(absent()).containsExactly("recent:1@10", "slow:1@30");
  }

  @Test
  void l7_aFullListOfDisconnectedReplicasShouldFirstEvictThoseNeedingAFullSync() {
    for (int port = 1; port <= AbsentReplicas.ENTRIES_MAX; port++) {
      nowMillis++;
      disconnects(syncs("a", port, 10));
    }
    replicas
        .absent()
        .update(each -> each.address().port() == 5 ? each.withReported(Outlook.State.LOST) : each);
    disconnects(syncs("b", 1, 10));
    assertThat(absent()).contains("a:1@10").doesNotContain("a:5@10");
    disconnects(syncs("b", 2, 10));
    assertThat(absent()).hasSize(AbsentReplicas.ENTRIES_MAX).doesNotContain("a:1@10");
  }

  @Test
  void shouldRetainTheAofForAReplicaUntilItReconnectsTimesOutOrIsRemoved() {
    Replica tool = resumes("tool", 0, 10);
    disconnects(syncs("a", 1, 20));
    disconnects(syncs("b", 1, 30));
    disconnects(tool);
    nowMillis = 5_000;
    disconnects(syncs("c", 1, 40));
    disconnects(syncs("d", 1, 50));
    assertThat(claims()).extracting(Claim::offset).containsExactly(20L, 30L, 10L, 40L, 50L);

    resumes("tool", 0, 10);
    resumes("a", 1, 20);
    replicas.absent().forget(new ReplicaOf("d", 1));
    assertThat(claims()).containsExactly(new Claim(30, 100), new Claim(40, 100));

    replicas.absent().endGraces(10_000, 10_000);
    assertThat(claims()).containsExactly(new Claim(40, 100));
    assertThat(absent()).containsExactly("b:1@30", "c:1@40");
  }

  @Test
  void restartingTheGracePeriodShouldExtendAofRetentionForADisconnectedReplica() {
    disconnects(syncs("a", 1, 20));
    replicas.absent().restartGraces(60_000);
    replicas.absent().endGraces(69_999, 10_000);
    assertThat(claims()).containsExactly(new Claim(20, 100));
    replicas.absent().endGraces(70_000, 10_000);
    assertThat(claims()).isEmpty();
  }

  @Test
  void shouldRetainTheAofForADisconnectedReplicaEvenIfAnotherResyncsAtItsOffset() {
    disconnects(syncs("away", 1, 20));
    Replica silent = syncs("silent", 1, 30);
    nowMillis += 10_000;

    resumes("clone-of-away", 1, 20);
    resumes("clone-of-silent", 1, 30);
    disconnects(silent);

    assertThat(claims()).extracting(Claim::offset).containsExactly(20L, 30L);
  }

  @Test
  void l7_aReplicaThatKeepsChangingAddressShouldNotEndAofRetentionForOthers() {
    disconnects(syncs("away", 1, 20));

    for (int move = 0; move <= AbsentReplicas.ENTRIES_MAX; move++) {
      disconnects(resumes("pod" + move, 1, 30));
    }

    assertThat(claims()).hasSize(AbsentReplicas.ENTRIES_MAX).contains(new Claim(20, 100));
  }
}
