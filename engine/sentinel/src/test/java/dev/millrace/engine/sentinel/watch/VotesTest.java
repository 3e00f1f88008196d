package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests leader election: a Sentinel votes at most once per epoch, even across restarts, and needs a
 * majority to lead.
 */
class VotesTest {
  private static final String ONE = "1".repeat(40);
  private static final String OTHER = "2".repeat(40);

  private final FakeWorld world =
      FakeWorld.watching(
          "myid " + "0".repeat(40),
          "monitor m 10.0.0.1 6379 2",
          "down-after-milliseconds m 1000",
          "failover-timeout m 30000");

  private static Reply vote(long isDown, String leader, long epoch) {
    return new Reply.Items(
        List.of(new Reply.Number(isDown), new Reply.Text(leader), new Reply.Number(epoch)));
  }

  private Reply requestVote(FakeWorld of, long epoch, String candidate) {
    return of.call("is-master-down-by-addr", "10.0.0.1", "6379", Long.toString(epoch), candidate);
  }

  @Test
  void shouldVoteForTheFirstCandidateInEachEpoch() {
    assertThat(requestVote(world, 3, ONE)).isEqualTo(vote(0, ONE, 3));
    assertThat(requestVote(world, 3, OTHER)).isEqualTo(vote(0, ONE, 3));
    assertThat(requestVote(world, 2, OTHER)).isEqualTo(vote(0, ONE, 3));
    assertThat(requestVote(world, 4, OTHER)).isEqualTo(vote(0, OTHER, 4));
    assertThat(requestVote(world, 9, "*")).isEqualTo(vote(0, "*", 0));
    assertThat(world.events)
        .containsSubsequence(
            "+new-epoch 3", "+vote-for-leader " + ONE + " 3", "+vote-for-leader " + OTHER + " 4");
  }

  @Test
  void aSecondVoteInAnEpochShouldBeRefusedWhoeverAsksForIt() {
    Link link = new Link(world, new Clock(world), true);
    Master master =
        new Master("m", new Address("10.0.0.1", "10.0.0.1", 6379), link, new Settings(2, 1, 1), 0);

    assertThat(master.voteFor(new Vote(ONE, 3))).isTrue();
    assertThat(master.voteFor(new Vote(OTHER, 3))).isFalse();

    assertThat(master.vote).isEqualTo(new Vote(ONE, 3));
  }

  @Test
  void aFailoverShouldNeitherSkipItsElectionNorTakeAPromotionBack() {
    Failover failover = new Failover(1, Failover.Cause.MASTER_DOWN, 0);
    failover.enter(Failover.State.SEND_SLAVEOF_NOONE, 1);
    assertThat(failover.state).isEqualTo(Failover.State.WAIT_START);

    failover.enter(Failover.State.SELECT_SLAVE, 2);
    failover.enter(Failover.State.RECONF_SLAVES, 3);
    failover.enter(Failover.State.SELECT_SLAVE, 4);
    assertThat(failover.state).isEqualTo(Failover.State.RECONF_SLAVES);
  }

  @Test
  void shouldIgnoreOutOfRangeEpochs() {
    assertThat(requestVote(world, Long.MAX_VALUE, ONE)).isEqualTo(vote(0, "*", 0));
    assertThat(requestVote(world, -5, ONE)).isEqualTo(vote(0, "*", 0));
    world.sentinel.hello("10.0.1.1,1," + ONE + ",18446744073709551611,m,10.0.0.1,6379,0");
    assertThat(requestVote(world, 1, ONE)).isEqualTo(vote(0, ONE, 1));
  }

  @Test
  void shouldPersistAVoteBeforeReplying() {
    world.isDiskSlow = true;
    List<Reply> replies = new ArrayList<>();
    List<String> request = List.of("is-master-down-by-addr", "10.0.0.1", "6379", "1", ONE);
    world.sentinel.handle(request, replies::add);
    world.settle();
    assertThat(replies).isEmpty();
    assertThat(world.events).doesNotContain("+vote-for-leader " + ONE + " 1");
    world.finishSaving();
    assertThat(replies).containsExactly(vote(0, ONE, 1));
    assertThat(world.disk)
        .contains(List.of("leader-epoch", "m", "1"), List.of("current-epoch", "1"));
  }

  @Test
  void shouldWithholdItsVoteIfTheConfigCannotBeSaved() {
    world.diskFailure = "No space left on device";
    assertThat(requestVote(world, 1, ONE)).isEqualTo(vote(0, "*", 0));
    world.diskFailure = null;
    assertThat(requestVote(world, 1, OTHER)).as("it had decided").isEqualTo(vote(0, ONE, 1));
  }

  @Test
  void shouldNotVoteAgainInAnEpochAfterARestart() {
    requestVote(world, 7, ONE);
    FakeWorld again = new FakeWorld();
    again.sentinel.configure(world.disk);
    again.sentinel.start();
    assertThat(requestVote(again, 7, OTHER)).isEqualTo(vote(0, "*", 7));
    assertThat(requestVote(again, 8, OTHER)).isEqualTo(vote(0, OTHER, 8));
  }

  @Test
  void shouldPersistTheEpochBeforeRequestingVotes() {
    FakeServer peer = world.peer("10.0.1.1", "m").actAsSentinel(true);
    world.advance(500);
    world.isDiskSlow = true;
    world.advance(2_500);
    assertThat(world.events).contains("+try-failover master m 10.0.0.1 6379");
    assertThat(peer.takeReceived("SENTINEL"))
        .isNotEmpty()
        .allMatch(request -> request.endsWith(" *"));
    world.finishSaving();
    world.advance(200);
    assertThat(peer.takeReceived("SENTINEL"))
        .containsExactly("SENTINEL is-master-down-by-addr 10.0.0.1 6379 1 " + "0".repeat(40));
  }

  @Test
  void shouldRequireAMajorityOfAllKnownSentinels() {
    world.peer("10.0.1.1", "m").actAsSentinel(true);
    for (int i = 2; i < 5; i++) {
      world.peer("10.0.1." + i, "m").stop();
    }
    world.advance(15_000);
    assertThat(world.events)
        .contains("+odown master m 10.0.0.1 6379 #quorum 2/2")
        .contains("-failover-abort-not-elected master m 10.0.0.1 6379")
        .doesNotContain("+elected-leader master m 10.0.0.1 6379");
  }

  @Test
  void shouldRetryTheElectionAfterASplitVote() {
    FakeServer rival = world.peer("10.0.1.1", "m").actAsSentinel(true);
    rival.replyOverrides.put(
        "SENTINEL",
        words -> {
          long epoch = Long.parseLong(words.get(4));
          return vote(1, epoch == 1 ? rival.runId : words.get(5), epoch);
        });
    world.advance(4_000);
    assertThat(world.events)
        .containsSubsequence(
            "+new-epoch 1", "+new-epoch 2", "+elected-leader master m 10.0.0.1 6379");
  }

  @Test
  void shouldDelayItsOwnFailoverAfterVotingForAPeer() {
    world.peer("10.0.1.1", "m").actAsSentinel(true);
    requestVote(world, 5, ONE);
    world.advance(20_000);
    assertThat(world.events)
        .contains("+odown master m 10.0.0.1 6379 #quorum 2/2")
        .doesNotContain("+try-failover master m 10.0.0.1 6379");
    assertThat(world.log).anyMatch(line -> line.startsWith("Next failover delay: I will not"));
    world.advance(45_000);
    assertThat(world.events).contains("+try-failover master m 10.0.0.1 6379");
  }

  @Test
  void shouldNotFailOverIfTheMasterRecoversDuringTheElection() {
    FakeServer master = world.server("10.0.0.1", 6379);
    FakeServer peer = world.peer("10.0.1.1", "m").actAsSentinel(true);
    world.advance(1_000);
    master.isSilent = true;
    world.isDiskSlow = true;
    world.advance(3_000);
    assertThat(world.events).contains("+try-failover master m 10.0.0.1 6379");
    master.isSilent = false;
    world.advance(1_000);
    world.finishSaving();
    world.isDiskSlow = false;
    world.advance(15_000);
    assertThat(peer.received).anyMatch(request -> request.startsWith("SENTINEL"));
    assertThat(world.events)
        .contains("-failover-abort-not-elected master m 10.0.0.1 6379")
        .noneMatch(event -> event.startsWith("+elected-leader"));
  }
}
