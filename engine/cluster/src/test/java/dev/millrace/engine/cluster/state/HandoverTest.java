package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.cluster.wire.PacketType;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class HandoverTest {
  private static final int LIMIT_MILLIS = 5_000;

  private final Member member = new Member("a");
  private final Handover handover = member.handover;

  private Node beginAsReplica() {
    Node master = member.master("b", 1, 1);
    member.roles.follow(master);
    member.durable.run();
    handover.begin(master);
    return master;
  }

  /**
   * Simulates an immediate reply from the master, which says that it has paused writes at {@code
   * offset}.
   */
  private void masterPausedAt(long offset) {
    handover.onMasterPaused(offset, member.world.now());
  }

  @Test
  void shouldPauseWritesDuringAManualFailover() {
    Node replica = member.replica("b", member.self);
    handover.onRequest(replica, Objects.requireNonNull(replica.outbound()));
    assertThat(member.host.holdsWrites).isTrue();
    assertThat(member.sentTo(replica)).containsExactly(PacketType.PING);
    assertThat(member.lastTo(replica).header().paused()).isTrue();
    assertThat(handover.isRequested()).isFalse();
    handover.end();
    assertThat(member.host.holdsWrites).isFalse();
  }

  @Test
  void shouldResumeWritesWhenTheFailoverTimesOut() {
    Node replica = member.replica("b", member.self);
    handover.onRequest(replica, Objects.requireNonNull(replica.outbound()));
    member.world.advance(LIMIT_MILLIS);
    handover.advance();
    assertThat(member.host.holdsWrites).isTrue();
    member.world.advance(LIMIT_MILLIS);
    handover.advance();
    assertThat(member.host.holdsWrites).isFalse();
  }

  @Test
  void aManualFailoverShouldProceedOnceTheReplicaHasCaughtUp() {
    Node master = beginAsReplica();
    assertThat(member.sentTo(master)).containsExactly(PacketType.HANDOVER, PacketType.PING);
    masterPausedAt(100);
    member.host.offset = 99;
    handover.advance();
    assertThat(handover.isReady()).isFalse();
    member.host.offset = 100;
    handover.advance();
    assertThat(handover.isReady()).isTrue();
  }

  @Test
  void shouldIgnoreAnOffsetFromAPreviousMaster() {
    member.host.offset = 200;
    member.host.linkUp = false;
    beginAsReplica();
    masterPausedAt(100);
    assertThat(handover.isReady()).isFalse();
    member.host.offset = 100;
    member.host.linkUp = true;
    handover.advance();
    assertThat(handover.isReady()).isTrue();
  }

  @Test
  void shouldNotFailOverOnAnOutdatedMasterReply() {
    beginAsReplica();
    long askedMillis = member.world.now();
    member.world.advance(1_800);
    handover.onMasterPaused(0, askedMillis);
    assertThat(handover.isReady()).isTrue();
    member.world.advance(1);
    assertThat(handover.isReady()).isFalse();
    masterPausedAt(0);
    assertThat(handover.isReady()).isTrue();
  }

  @Test
  void aForcedFailoverShouldNotProceedAfterItsDeadline() {
    handover.force();
    member.world.advance(LIMIT_MILLIS);
    assertThat(handover.isReady()).isTrue();
    member.world.advance(1);
    assertThat(handover.isReady()).isFalse();
  }

  @Test
  void shouldAbortTheFailoverAfterTheTimeout() {
    beginAsReplica();
    masterPausedAt(0);
    assertThat(handover.isReady()).isTrue();
    member.world.advance(LIMIT_MILLIS + 1);
    handover.advance();
    assertThat(handover.isReady()).isFalse();
    assertThat(handover.isRequested()).isFalse();
  }

  @Test
  void aForcedFailoverShouldNotWaitForTheMaster() {
    handover.force();
    assertThat(handover.isReady()).isTrue();
  }

  @Test
  void shouldAllowFailoverOfAnIdleShard() {
    member.host.silenceMillis = 9_000;
    beginAsReplica();
    masterPausedAt(0);
    assertThat(handover.isReady()).isTrue();
  }

  @Test
  void clusterFailoverShouldRequireTakeoverIfReplicationIsStuck() {
    member.roles.follow(member.master("b", 1, 1));
    member.host.stuck = true;
    assertThatThrownBy(() -> member.changes.failover(Changes.Failover.AGREED))
        .hasMessageContaining("stuck");
    assertThatThrownBy(() -> member.changes.failover(Changes.Failover.FORCED))
        .hasMessageContaining("stuck");
    member.changes.failover(Changes.Failover.TAKEN);
    assertThat(member.self.isMaster()).isTrue();
  }
}
