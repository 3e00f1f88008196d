package dev.millrace.engine.consensus.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.io.EOFException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs real servers with the consensus plugin in virtual time. */
@Tag("slow")
class ConsensusSimulationTest {
  private static final int DEFAULT_SEEDS = 30;
  private static final Layout ONE_SITE =
      new Layout(3, Duration.ZERO, false, true, 0, DismissSlow.DEGRADED);
  private static final Layout TWO_ZONES =
      new Layout(3, Duration.ofMillis(40), true, true, 0, DismissSlow.DEGRADED);

  private interface Script {
    void play(Episodes episodes, Sites sites) throws Exception;
  }

  private static void play(Layout layout, Script script) {
    World.run(
        Long.getLong("millrace.seed", 1),
        world -> {
          Episodes episodes = new Episodes(world, layout);
          script.play(episodes, episodes.sites);
        });
  }

  @Test
  void aGroupShouldStayLinearizableAndAvailableUnderRandomFaults() {
    runAll(0, DEFAULT_SEEDS);
  }

  @Test
  @Tag("long")
  void invariantsShouldHoldForMoreSeeds() {
    runAll(
        Long.getLong("millrace.seed", DEFAULT_SEEDS),
        Integer.getInteger(
            "millrace.seeds", System.getProperty("millrace.seed") == null ? 300 : 1));
  }

  private static void runAll(long first, int count) {
    List<Long> failed = new ArrayList<>();
    for (long seed = first; seed < first + count; seed++) {
      try {
        Episodes.run(seed);
      } catch (AssertionError failure) {
        failure.printStackTrace(System.out);
        failed.add(seed);
      }
    }
    assertThat(failed).as("failed seeds").isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void eachStoryShouldKeepThePromises(Story story) {
    story.run(Long.getLong("millrace.seed", 0));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void storiesShouldHoldForMoreSeeds(Story story) {
    LongStream.rangeClosed(1, Integer.getInteger("consensus.storySeeds", 10)).forEach(story::run);
  }

  @Test
  void oneSeedShouldGiveTheSameTraceTwice() {
    assertThat(Episodes.run(0).digest()).isEqualTo(Episodes.run(0).digest());
  }

  @ParameterizedTest
  @EnumSource
  void theLastCopyInAnotherZoneShouldBeDismissedForAnythingButItsLink(Episodes.Slowness slowness) {
    play(TWO_ZONES, (episodes, sites) -> episodes.slowDown(sites.nodes.getLast(), slowness));
  }

  @Test
  void aDistantFollowerShouldBeDismissedOnlyOnRequest() {
    play(
        TWO_ZONES,
        (_, sites) -> {
          Service far = sites.nodes.getLast();
          sites.world.sleep(Duration.ofSeconds(6));
          assertThat(Sites.info(sites.leader(), "consensus_tolerated_node_failures"))
              .isEqualTo("2");
          sites.leader().call("CONFIG", "SET", "consensus-dismiss-slow", "all");
          sites.world.sleep(Layout.TIMEOUT);
          assertThat(Sites.info(sites.leader(), "consensus_node2"))
              .isEqualTo("address=" + Sites.addressOf(far) + ",state=slow,zone=far+site");
          assertThat(sites.leader().call("MILLRACE", "CONSENSUS", "CHANGES").toString())
              .contains("its round trip is long");
          assertThat(
                  sites
                      .leader()
                      .call("MILLRACE", "CONSENSUS", "FORGET", Sites.addressOf(far))
                      .toString())
              .contains("stop it first");
          try (RespClient late = sites.world.connect(far.host)) {
            late.timeout(Layout.TIMEOUT);
            assertThat(late.call("GET", "k").toString()).contains("MASTERDOWN");
            assertThatThrownBy(late::read).isInstanceOf(EOFException.class);
          }
          sites.leader().call("CONFIG", "SET", "consensus-dismiss-slow", "degraded");
          sites.world.await("it returns at once", Layout.TIMEOUT, () -> sites.isMember(far));
        });
  }

  @Test
  void aDistantFollowerShouldNotReplaceANewLeader() {
    play(
        TWO_ZONES,
        (episodes, sites) -> {
          episodes.setPriority(sites.nodes.get(1), 1);
          episodes.loseNode(sites.leader(), Episodes.Failure.KILL);
          assertThat(sites.group().epoch()).isEqualTo(2);
          episodes.handOver(sites.nodes.getLast());
        });
  }

  @ParameterizedTest
  @EnumSource
  void aPairShouldSurviveTheFailureOfEitherNode(Episodes.Failure failure) {
    play(
        new Layout(2, Duration.ZERO, false, true, 0, DismissSlow.DEGRADED),
        (episodes, sites) -> {
          episodes.loseNode(sites.followers().getFirst(), failure);
          episodes.loseNode(sites.leader(), failure);
        });
  }

  @Test
  void aSlowFollowerShouldBeDismissedAfterAMachineWasReplaced() {
    play(
        ONE_SITE,
        (episodes, sites) -> {
          episodes.replace(sites.followers().getFirst());
          episodes.slowDown(sites.followers().getFirst(), Episodes.Slowness.LINK);
        });
  }

  @Test
  void aRestartThatIsTakenForAReplacementShouldLoseNoWrite() {
    play(
        ONE_SITE,
        (episodes, sites) -> {
          Service restarted = sites.followers().getFirst();
          Service slow = sites.followers().getLast();
          sites.add(false);
          sites.awaitWhole();
          sites.awaitCount(4);
          episodes.shutDown(restarted);
          sites.awaitCount(3);
          slow.disk.device().slowDown(100);
          sites.world.await(
              "two of four nodes remain", Duration.ofSeconds(15), () -> !sites.isMember(slow));
          episodes.dismiss(sites.leader(), Episodes.Failure.POWER_CUT);
          sites.nodes.forEach(sites::repair);
          sites.awaitWhole();
          sites.awaitCount(4);
          episodes.users.awaitService(Episodes.FAILOVER);
          episodes.users.checkHistory();
        });
  }

  @Test
  void aSlowFollowerShouldBeInSyncWheneverItIsNeeded() {
    play(
        new Layout(3, Duration.ZERO, false, false, 2, DismissSlow.DEGRADED),
        (_, sites) -> {
          Service slow = sites.followers().getFirst();
          slow.disk.device().slowDown(100);
          sites.world.sleep(Duration.ofSeconds(8));
          assertThat(sites.isMember(slow)).isTrue();
          assertThat(Sites.info(sites.leader(), "consensus_tolerated_node_failures"))
              .isEqualTo("0");
          long version = sites.group().version();
          sites.promises.minReplicasChanged(0);
          sites.leader().call("CONFIG", "SET", "min-replicas-to-write", "0");
          sites.world.sleep(Duration.ofSeconds(12));
          assertThat(sites.group().version())
              .as("it is dismissed and stays out")
              .isEqualTo(version + 1);
          sites.followers().getLast().kill();
          sites.world.await(
              "the majority needs it", Layout.TIMEOUT.multipliedBy(3), () -> sites.isMember(slow));
        });
  }

  @Test
  void noNodeShouldBeSpareWithoutAQuorumOfVoters() {
    play(
        ONE_SITE,
        (_, sites) -> {
          sites.voter.kill();
          sites.world.sleep(Duration.ofSeconds(7));
          assertThat(Sites.info(sites.leader(), "consensus_tolerated_node_failures"))
              .isEqualTo("0");
        });
  }

  @Test
  void aStoppedNodeShouldCountThroughRestartsUntilItIsForgotten() {
    play(
        ONE_SITE,
        (episodes, sites) -> {
          Service stopped = sites.followers().getFirst();
          String[] forget = {"MILLRACE", "CONSENSUS", "FORGET", Sites.addressOf(stopped)};
          assertThat(sites.leader().call(forget).toString()).contains("stop it first");
          episodes.shutDown(stopped);
          sites.nodes.remove(stopped);
          sites.nodes.forEach(Service::kill);
          sites.awaitWhole();
          sites.awaitCount(3);
          assertThat(sites.leader().call("INFO").toString()).contains("absent_replicas:1");
          assertThat(sites.followers().getFirst().call(forget)).isEqualTo(new Reply.Status("OK"));
          sites.awaitCount(2);
          assertThat(sites.leader().call(forget).toString()).contains("No such node");
          assertThat(sites.leader().call("INFO").toString()).contains("absent_replicas:0");
        });
  }
}
