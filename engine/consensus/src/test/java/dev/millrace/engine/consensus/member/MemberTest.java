package dev.millrace.engine.consensus.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Bypassed;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Leader;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Register;
import dev.millrace.engine.pipeline.CommitOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests one node against fake voters that reply immediately. */
class MemberTest {
  private static final Leader OTHER = new Leader("other", 1, "there:1");

  private final StubHost host = new StubHost();
  private final StubVoters voters = new StubVoters();
  private final Register register = voters.register;

  private Member node(String group) {
    return new Member("g", 1_000, new NodeIdentity("self", 1, group, 0), host, voters);
  }

  private void ticks(Member member, int count) {
    for (int i = 0; i < count; i++) {
      host.advance(100);
      member.tick();
    }
  }

  private String takeOver(Member member, Takeover.Mode mode) {
    List<String> replies = new ArrayList<>();
    member.takeOver(mode, outcome -> replies.add(outcome.text()));
    ticks(member, 20);
    assertThat(replies).hasSize(1);
    return replies.getFirst();
  }

  private Group group() {
    return Objects.requireNonNull(register.find("g"));
  }

  private Message.Hello hello(String node, String address, long incarnation, Committed committed) {
    return new Message.Hello(
        group().id(),
        group().epoch(),
        "self",
        node,
        incarnation,
        address,
        1_000,
        committed,
        Profile.UNKNOWN);
  }

  private Group propose(Proposal proposal) {
    return Objects.requireNonNull(register.decide(proposal).group());
  }

  /** Creates a group with another node as leader and this node as an in-sync replica. */
  private void followOther() {
    Group led = propose(new Proposal.Lead("g", "id", 1, OTHER, false));
    propose(new Proposal.Admit("g", "id", led.version(), OTHER, "self", "here:1"));
  }

  /**
   * Lets the node connect to the leader, which confirms that the node's data is valid. Then breaks
   * the replication link.
   */
  private void confirm(Member member) {
    host.verdict = Verdict.OK;
    host.silence = 0;
    ticks(member, 3);
    host.silence = -1;
  }

  private void report(String node, long offset) {
    propose(new Proposal.Stand("g", "id", group().epoch(), node, offset));
  }

  /**
   * Creates the node under test as if it had just restarted, with data up to offset {@code end}.
   * Its leader is down.
   */
  private Member restarted(long end) {
    host.end = end;
    host.durable = end;
    return new Member("g", 1_000, new NodeIdentity("self", 2, "id", 1), host, voters);
  }

  @Test
  void shouldLogTheReasonForEachStateChange() {
    followOther();
    Member member = node("id");
    confirm(member);
    assertThat(member.state()).isEqualTo(Member.State.FOLLOWING);
    ticks(member, 50);

    assertThat(member.state()).isEqualTo(Member.State.LEADING);
    assertThat(host.logLines)
        .containsSubsequence(
            "Following there:1, the leader for epoch 1",
            "Lost contact with leader there:1: this node is now a candidate",
            "This node is the leader for epoch 2");
  }

  @Test
  void aNewLeaderShouldAnnounceItselfToTheFormerOne() {
    followOther();
    Member member = node("id");
    confirm(member);
    ticks(member, 50);

    assertThat(host.lastSent)
        .containsEntry("there:1", new Message.Notice(Message.Kind.ELECTED, "id", 2, "self"));
  }

  @Test
  void aPossibleCloneOfTheLeaderShouldNotStandBeforeItsCheckHasEnded() {
    propose(new Proposal.Lead("g", "id", 1, new Leader("self", 1, "there:1"), false));
    List<Runnable> replies = new ArrayList<>();
    host.network = replies::add;
    host.verdict = Verdict.NOT_LEADER;
    Member member = restarted(50);
    ticks(member, 30);
    assertThat(group().epoch()).isOne();

    replies.getFirst().run();
    ticks(member, 30);
    assertThat(host.leads).isTrue();
  }

  @Test
  void onlyTheLeaderOrAnElectableFollowerShouldReportBeingInSync() {
    followOther();
    Member member = restarted(50);
    assertThat(member.availability().isInSync()).as("before it knows the group").isFalse();
    host.silence = 0;
    ticks(member, 5);
    assertThat(member.availability().isInSync())
        .as("listed as a member, but not confirmed")
        .isFalse();

    host.verdict = Verdict.OK;
    ticks(member, 2);
    assertThat(member.availability().isInSync()).as("confirmed by the leader").isTrue();

    propose(new Proposal.Dismiss("g", "id", group().version(), OTHER, "self"));
    ticks(member, 5);
    assertThat(member.availability().isInSync()).as("dismissed").isFalse();

    propose(new Proposal.Admit("g", "id", group().version(), OTHER, "self", "here:1"));
    ticks(member, 5);
    assertThat(member.availability().isInSync()).as("admitted again").isTrue();

    host.silence = -1;
    assertThat(member.availability().isInSync()).as("without a link").isFalse();

    ticks(member, 50);
    assertThat(host.leads).isTrue();
    assertThat(member.availability().isInSync()).as("leading").isTrue();

    member.leave();
    assertThat(member.availability().isInSync()).as("about to stop").isFalse();
  }

  @Test
  void aRestartedNodeShouldBecomeLeaderOnlyIfItHasTheHighestOffset() {
    followOther();
    report("other", 10);
    Member member = restarted(50);
    ticks(member, 50);
    assertThat(takeOver(member, Takeover.Mode.SAFE)).startsWith("ERR").contains("restarted");
    assertThat(host.logLines).anyMatch(note -> note.contains("waits up to 30 s"));

    report("other", 51);
    ticks(member, 300);
    assertThat(host.leads).isFalse();

    report("other", 50);
    ticks(member, 5);
    assertThat(host.leads).isTrue();
    assertThat(group().bypassed()).isEmpty();
  }

  @Test
  void anElectionShouldEventuallyProceedWithoutAnUnreachableNode() {
    followOther();
    Member member = restarted(50);
    ticks(member, 300);
    assertThat(host.leads).isFalse();

    ticks(member, 20);
    assertThat(host.leads).isTrue();
    assertThat(group().bypassed()).containsExactly(new Bypassed("other", 2, 50));
    assertThat(Group.of(group().tokens())).isEqualTo(group());
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 30_000})
  void theWaitForAnotherNodeShouldNotRunOutWhileTheVotersAreUnreachable(int timeoutMillis) {
    followOther();
    Member member =
        new Member("g", timeoutMillis, new NodeIdentity("self", 2, "id", 1), host, voters);
    for (int i = 0; i < 1_000 && !group().candidates().containsKey("other"); i++) {
      ticks(member, 1);
    }
    assertThat(group().candidates()).containsKey("other");
    voters.areReachable = false;
    ticks(member, 400);
    voters.areReachable = true;
    ticks(member, 200);
    assertThat(host.leads).isFalse();

    ticks(member, 150 + timeoutMillis / 50);
    assertThat(host.leads).isTrue();
  }

  @Test
  void aForcedTakeoverShouldPromoteARestartedNodeImmediately() {
    followOther();
    assertThat(takeOver(restarted(50), Takeover.Mode.FORCE)).startsWith("OK leading from offset");
  }

  private void electOtherWithoutThisNode(long offset) {
    followOther();
    propose(
        Objects.requireNonNull(
            Proposal.of(new Proposal.Bypass("g", "id", 1, "other", offset).tokens())));
    propose(new Proposal.Lead("g", "id", 2, OTHER, false));
  }

  @Test
  void aNodeThatMissedAnElectionShouldKeepNewerWrites() {
    electOtherWithoutThisNode(49);
    Member member = restarted(50);
    ticks(member, 30);
    assertThat(host.followed).isEmpty();
    assertThat(host.logLines).singleElement().asString().contains("from offset 49 to 50");

    assertThat(takeOver(member, Takeover.Mode.SAFE)).startsWith("ERR");
    assertThat(takeOver(member, Takeover.Mode.FORCE)).startsWith("OK");
    assertThat(group().bypassed()).isEmpty();
  }

  @Test
  void aRestartedNodeShouldFollowANewLeaderThatLacksNoWrites() {
    electOtherWithoutThisNode(50);
    Member member = restarted(50);
    ticks(member, 3);
    host.end = 60;
    host.silence = 0;
    ticks(member, 10);
    assertThat(host.followed).isEqualTo("there:1");
  }

  @Test
  void aNodeWithKeysShouldBootstrapTheGroupImmediately() {
    host.hasData = true;
    Member member = node("");
    ticks(member, 1);
    assertThat(register.find("g")).isNotNull();
    assertThat(host.leads).isFalse();
    ticks(member, 12);
    assertThat(member.state()).isEqualTo(Member.State.LEADING);
    assertThat(host.leads).isTrue();
  }

  @Test
  void anEmptyNodeShouldWaitBeforeCreatingTheConsensusGroup() {
    ticks(node(""), 10);
    assertThat(register.find("g")).isNull();
  }

  @Test
  void shouldNotJoinAGroupWhileHoldingUnrelatedData() {
    propose(new Proposal.Lead("g", "id", 1, OTHER, false));
    host.hasData = true;
    Member member = node("");
    ticks(member, 30);
    assertThat(host.followed).isEmpty();
    assertThat(host.logLines).singleElement().asString().contains("data of its own");
    assertThat(member.availability().refusal(false, 0, false)).startsWith("MASTERDOWN");
  }

  @Test
  void shouldJoinWhenLocalDataMatchesTheLeader() {
    propose(new Proposal.Lead("g", "id", 1, OTHER, false));
    host.hasData = true;
    host.verdict = Verdict.OK;
    ticks(node(""), 10);
    assertThat(host.followed).isEqualTo("there:1");
  }

  @Test
  void takeoverShouldRequireForceIfTheNodeWasRestoredFromABackup() {
    propose(new Proposal.Lead("g", "id", 1, OTHER, false));
    host.hasData = true;
    Member member = node("");
    assertThat(takeOver(member, Takeover.Mode.SAFE)).startsWith("ERR").contains("in-sync");
    assertThat(group().leader()).isEqualTo(OTHER);
    assertThat(takeOver(member, Takeover.Mode.FORCE)).startsWith("OK").contains("there:1");
    assertThat(host.leads).isTrue();
    assertThat(group().members()).containsOnlyKeys("self");
  }

  @Test
  void takeoverShouldRequireForceIfTheNodeLacksCommittedWrites() {
    followOther();
    propose(new Proposal.Checkpoint("g", "id", group().version(), OTHER, 100));
    host.end = 99;
    host.durable = 99;
    Member member = node("id");
    ticks(member, 50);
    assertThat(takeOver(member, Takeover.Mode.SAFE)).startsWith("ERR").contains("older");
    assertThat(group().leader()).isEqualTo(OTHER);
    assertThat(takeOver(member, Takeover.Mode.FORCE)).contains("offset 99", "offset 100");
    assertThat(host.leads).isTrue();
  }

  @Test
  void aNodeOnWhichAWriteHasFailedShouldLeadOnlyByForce() {
    followOther();
    host.isComplete = false;
    Member member = node("id");
    ticks(member, 50);
    assertThat(takeOver(member, Takeover.Mode.FORCE)).startsWith("TRYAGAIN");

    host.hasFailedCommand = true;
    assertThat(takeOver(member, Takeover.Mode.SAFE)).startsWith("ERR").contains("has failed");
    assertThat(host.leads).isFalse();
    assertThat(takeOver(member, Takeover.Mode.FORCE)).startsWith("OK");
    assertThat(host.leads).isTrue();
  }

  @Test
  void aForcedTakeoverOnTheLeaderShouldRecreateTheGroupOnWipedVoters() {
    Member member = node("");
    ticks(member, 15);
    String id = group().id();
    register.restore(List.of());
    assertThat(takeOver(member, Takeover.Mode.FORCE)).startsWith("OK");
    assertThat(group().id()).isEqualTo(id);
    assertThat(group().epoch()).isEqualTo(2);
  }

  @Test
  void shouldIgnoreVotersWithAStaleEpoch() {
    followOther();
    ticks(new Member("g", 1_000, new NodeIdentity("self", 1, "id", 5), host, voters), 30);
    assertThat(host.followed).isEmpty();
    assertThat(host.logLines).singleElement().asString().contains("earlier epoch");
  }

  @Test
  void restartingWithAShorterTimeoutShouldNotShortenAGrantedLease() {
    followOther();
    NodeIdentity before = new NodeIdentity("self", 1, "id", 1, 20_000, Committed.NOTHING);
    Member member = new Member("g", 1_000, before.restarted(1, 1_000), host, voters);
    confirm(member);
    ticks(member, 197);
    assertThat(host.leads).isFalse();
    ticks(member, 30);
    assertThat(host.leads).isTrue();
  }

  @Test
  void theLeaderShouldRejectIncompatibleFollowers() {
    host.end = 50;
    host.durable = 50;
    Member member = node("");
    ticks(member, 15);
    Message.Hello first = hello("b", "b:1", 1, new Committed(1, 50));
    assertThat(member.peers().receive(first)).isEqualTo(Verdict.OK);
    StubFollower b = new StubFollower("b", "b:1");
    b.hello = first;
    host.followers.add(b);
    assertThat(member.peers().receive(hello("b", "b:1", 2, Committed.NOTHING)))
        .isEqualTo(Verdict.OK);
    assertThat(member.peers().receive(hello("b", "c:1", 2, Committed.NOTHING)))
        .isEqualTo(Verdict.DUPLICATE);
    assertThat(member.peers().receive(hello("c", "c:1", 1, new Committed(1, 51))))
        .isEqualTo(Verdict.LACKS_WRITES);
    host.hasData = true;
    assertThat(member.peers().receive(new Message.Join("other", 1, "history", 1)))
        .isEqualTo(Verdict.NOT_LEADER);
    assertThat(member.peers().receive(new Message.Join(group().id(), 2, "history", 1)))
        .isEqualTo(Verdict.NOT_LEADER);
    assertThat(member.peers().receive(new Message.Join(group().id(), 1, "history", 51)))
        .isEqualTo(Verdict.UNRELATED);

    host.hasData = false;
    assertThat(member.peers().receive(new Message.Join(group().id(), 1, "history", 51)))
        .isEqualTo(Verdict.YIELDED);
    assertThat(member.committed()).isEqualTo(CommitOffset.NOTHING);
  }

  @Test
  void shouldRequireForceToRecreateAGroupThatTheVotersLost() {
    Member member = node("id");
    ticks(member, 30);
    assertThat(register.find("g")).isNull();
    assertThat(host.logLines).singleElement().asString().contains("MILLRACE CONSENSUS TAKEOVER");
    assertThat(takeOver(member, Takeover.Mode.SAFE)).startsWith("ERR").contains("FORCE");
    assertThat(takeOver(member, Takeover.Mode.FORCE)).startsWith("OK").contains("discarded");
    assertThat(member.state()).isEqualTo(Member.State.LEADING);
  }

  /**
   * Each ACK grants the leader a lease: the follower promises not to replace the leader for some
   * time. The node must wait for that lease to expire, even if it has restarted since it sent the
   * ACK.
   */
  @Test
  void shouldNotReplaceTheLeaderBeforeTheLeaseExpires() {
    followOther();
    Member member = node("id");
    ticks(member, 3);
    assertThat(host.followed).isEqualTo("there:1");
    host.verdict = Verdict.OK;
    host.silence = 0;
    ticks(member, 20);
    host.silence = -1;
    host.lastHeard = host.nanos;
    ticks(member, 10);
    assertThat(register.find("g")).extracting(Group::leader).isEqualTo(OTHER);
    ticks(member, 5);
    assertThat(member.state()).isEqualTo(Member.State.LEADING);
    assertThat(host.nanos - host.lastHeard).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(1_100));
  }

  @Test
  void shouldKeepFollowingAnUnreachableLeaderWhileTheVotersAreDown() {
    followOther();
    Member member = node("id");
    ticks(member, 3);
    voters.areReachable = false;
    ticks(member, 50);
    assertThat(member.state()).isEqualTo(Member.State.FOLLOWING);
    assertThat(host.followed).isEqualTo("there:1");
  }

  @Test
  void shouldNotLeadWithAnIncompleteDataset() {
    followOther();
    host.isComplete = false;
    Member member = node("id");
    ticks(member, 50);
    assertThat(register.find("g")).extracting(Group::leader).isEqualTo(OTHER);
  }

  /**
   * A lagging voter still reports the previous leader, and the restarted node must not follow that
   * leader. Otherwise the node could discard writes that it has already acknowledged, either to
   * clients or to a newer leader.
   */
  @Test
  void shouldNotFollowAStaleLeaderAfterARestart() {
    followOther();
    voters.staleReply = new Answer(true, register.find("g"));
    propose(new Proposal.Lead("g", "id", 2, new Leader("third", 1, "elsewhere:1"), true));
    ticks(node("id"), 5);
    assertThat(host.followed).isEqualTo("elsewhere:1");
  }

  @Test
  void shouldStepDownWhileItsDiskIsFailing() {
    Member member = node("");
    ticks(member, 15);
    Group led = Objects.requireNonNull(register.find("g"));
    propose(new Proposal.Admit("g", led.id(), led.version(), led.leader(), "other", "there:1"));
    StubFollower other = new StubFollower("other", "there:1");
    other.applied = Long.MAX_VALUE;
    other.durable = Long.MAX_VALUE;
    host.followers.add(other);
    ticks(member, 4);
    assertThat(member.replicas()).isEqualTo(1);
    host.isDiskLost = true;
    ticks(member, 4);
    assertThat(host.leads).isFalse();
    assertThat(member.availability().refusal(false, 0, false)).startsWith("MASTERDOWN");
    host.isDiskLost = false;
    host.durable = host.end;
    ticks(member, 15);
    assertThat(host.leads).isTrue();
  }

  @Test
  void shouldFollowTheNewLeaderAfterBeingDeposed() {
    Member member = node("");
    ticks(member, 15);
    assertThat(member.state()).isEqualTo(Member.State.LEADING);
    assertThat(member.availability().refusal(true, 0, false)).isNull();
    assertThat(member.availability().refusal(true, 1, false)).startsWith("NOREPLICAS");
    Group led = Objects.requireNonNull(register.find("g"));
    propose(new Proposal.Lead("g", led.id(), 2, OTHER, true));
    ticks(member, 4);
    assertThat(member.state()).isEqualTo(Member.State.FOLLOWING);
    assertThat(host.followed).isEqualTo("there:1");
    assertThat(member.availability().refusal(false, 0, false))
        .startsWith("READONLY")
        .contains("there:1");
    assertThat(member.availability().refusal(false, 0, true)).isNull();
  }
}
