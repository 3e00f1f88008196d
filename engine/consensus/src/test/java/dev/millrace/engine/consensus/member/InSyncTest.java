package dev.millrace.engine.consensus.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Leader;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Register;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InSyncTest {
  private static final Leader SELF = new Leader("a", 1, "here:1");
  private static final long TIMEOUT = TimeUnit.SECONDS.toNanos(1);

  private final StubHost host = new StubHost();
  private final StubFollower b = new StubFollower("b", "b:1");
  private final Register register = new Register();
  private Group group =
      Objects.requireNonNull(propose(new Proposal.Lead("g", "id", 1, SELF, false)));
  private final InSync inSync = new InSync(host, TIMEOUT, group, new Profiles());

  private Group propose(Proposal proposal) {
    Answer answer = register.decide(proposal);
    assertThat(answer.granted()).isTrue();
    return Objects.requireNonNull(answer.group());
  }

  private void acknowledge(long offset) {
    b.applied = offset;
    b.durable = offset;
  }

  private void requestAck() {
    inSync.renewalSent(host.requestAcks(), host.nanos);
    host.durable = host.end;
  }

  private void admitB() {
    host.followers.add(b);
    requestAck();
    acknowledge(host.end);
    inSync.refresh(host.followers, host.nanos);
    Proposal proposal = inSync.proposal("g", group, SELF, host.nanos);
    group = propose(Objects.requireNonNull(proposal));
    inSync.learn(group);
  }

  @Test
  void aLeaderWithoutFollowersShouldCommitWhatItHasFsynced() {
    host.end = 9;
    host.durable = 7;
    assertThat(inSync.committed(host.nanos)).isEqualTo(7);
    assertThat(inSync.replicas()).isZero();
  }

  @Test
  void progressShouldKeepAFollowerButRenewNoLease() {
    admitB();
    host.advance(3000);
    inSync.markProgress("b", host.nanos);
    assertThat(inSync.hasLostPeer(host.nanos)).isFalse();
    assertThat(inSync.isQuorumLost(host.nanos)).isFalse();
    assertThat(inSync.committed(host.nanos)).isEqualTo(InSync.NOTHING);
  }

  @Test
  void acksShouldCountAsProgressOnlyWhileMuchIsLeft() {
    admitB();
    host.end = 1 << 20;
    host.advance(3000);
    acknowledge(1000);
    inSync.refresh(host.followers, host.nanos);
    assertThat(inSync.hasLostPeer(host.nanos)).isFalse();
    host.advance(3000);
    acknowledge(host.end - 1000);
    inSync.refresh(host.followers, host.nanos);
    assertThat(inSync.hasLostPeer(host.nanos)).isTrue();
  }

  @Test
  void commitsShouldWaitForJoiningAndLeavingFollowers() {
    host.followers.add(b);
    requestAck();
    acknowledge(host.end);
    inSync.refresh(host.followers, host.nanos);
    long committed = inSync.committed(host.nanos);
    host.end = 50;
    host.durable = 50;
    assertThat(inSync.committed(host.nanos)).isEqualTo(committed);
    assertThat(group.has("b")).isFalse();

    group = propose(Objects.requireNonNull(inSync.proposal("g", group, SELF, host.nanos)));
    inSync.learn(group);
    assertThat(group.has("b")).isTrue();
    assertThat(inSync.replicas()).isEqualTo(1);

    host.advance(1_000);
    Proposal proposal = inSync.proposal("g", group, SELF, host.nanos);
    assertThat(proposal).isInstanceOf(Proposal.Dismiss.class);
    assertThat(inSync.committed(host.nanos)).isEqualTo(InSync.NOTHING);
    group = propose(Objects.requireNonNull(proposal));
    inSync.learn(group);
    inSync.refresh(host.followers, host.nanos);
    assertThat(inSync.committed(host.nanos)).isEqualTo(50);
  }

  @Test
  void commitsShouldNotPassASilentFollowerWhoseAdmissionIsPending() {
    host.followers.add(b);
    requestAck();
    acknowledge(host.end);
    inSync.refresh(host.followers, host.nanos);
    Proposal admission = Objects.requireNonNull(inSync.proposal("g", group, SELF, host.nanos));
    assertThat(admission).isInstanceOf(Proposal.Admit.class);

    host.advance(1_000);
    host.end = 50;
    host.durable = 50;
    inSync.refresh(host.followers, host.nanos);
    long committed = inSync.committed(host.nanos);

    assertThat(propose(admission).has("b")).isTrue();
    assertThat(committed).isLessThanOrEqualTo(b.durable);
  }

  /**
   * Once a follower's lease has expired, another node may have become the leader. Even reads on
   * this node could then be stale, so the node must treat nothing as committed.
   */
  @Test
  void shouldCommitNothingAfterALeaseExpires() {
    admitB();
    long committed = host.end;
    host.advance(999);
    assertThat(inSync.committed(host.nanos)).isEqualTo(committed);
    host.advance(1);
    assertThat(inSync.committed(host.nanos)).isEqualTo(InSync.NOTHING);

    // The lease is renewed only when the follower replies to this new ACK request. The follower's
    // earlier ACK does not count.
    requestAck();
    assertThat(inSync.committed(host.nanos)).isEqualTo(InSync.NOTHING);
    acknowledge(host.end);
    assertThat(inSync.committed(host.nanos)).isEqualTo(host.end);
  }

  @Test
  void shouldNotAdmitAFollowerThatLacksThePreviousLeadersWrites() {
    host.end = 50;
    InSync ofNewLeader = new InSync(host, TIMEOUT, group, new Profiles());
    b.applied = 50;
    b.durable = 49;
    assertThat(ofNewLeader.isCaughtUp(b)).isFalse();
    b.durable = 50;
    assertThat(ofNewLeader.isCaughtUp(b)).isTrue();
  }

  @Test
  void aFollowerShouldBecomeInSyncOnlyAfterFsyncingAllCommittedWrites() {
    host.end = 50;
    host.durable = 50;
    assertThat(inSync.committed(host.nanos)).isEqualTo(50);
    host.followers.add(b);
    requestAck();
    b.applied = host.end;
    b.durable = 49;
    inSync.refresh(host.followers, host.nanos);
    assertThat(inSync.proposal("g", group, SELF, host.nanos)).isNull();
    b.durable = host.end;
    inSync.refresh(host.followers, host.nanos);
    assertThat(inSync.proposal("g", group, SELF, host.nanos)).isInstanceOf(Proposal.Admit.class);
  }
}
