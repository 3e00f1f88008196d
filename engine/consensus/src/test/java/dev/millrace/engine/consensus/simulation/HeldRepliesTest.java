package dev.millrace.engine.consensus.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests replies and messages that wait for a commit. */
@Tag("slow")
class HeldRepliesTest {
  private interface Script {
    void play(World world, Sites sites) throws Exception;
  }

  private static void play(Script script) {
    Layout pair = new Layout(2, Duration.ZERO, false, false, 0, DismissSlow.DEGRADED);
    World.run(
        Long.getLong("millrace.seed", 1),
        world -> {
          Episodes episodes = new Episodes(world, pair);
          episodes.users.awaitService(Episodes.FAILOVER);
          script.play(world, episodes.sites);
        });
  }

  @Test
  void aMessageThatHasLeftShouldNotMakeALaterPingWaitForACommit() {
    play((world, sites) -> {
      RespClient subscriber = world.connect(sites.leader().host);
      subscriber.call("SUBSCRIBE", "news");
      sites.leader().call("PUBLISH", "news", "first");
      subscriber.read();
      sites.followers().getFirst().freeze();
      world.connect(sites.leader().host).send("SET", "k", "uncommitted");
      world.sleep(Duration.ofMillis(10));
      subscriber.timeout(Duration.ofMillis(10));

      assertThat(subscriber.call("PING")).asString().contains("pong");
    });
  }

  @Test
  void aFollowerShouldLearnOfTheCommitThatReleasesAMessage() {
    play((world, sites) -> {
      RespClient subscriber = world.connect(sites.followers().getFirst().host);
      subscriber.call("SUBSCRIBE", "news");
      subscriber.timeout(Duration.ofMillis(500));

      sites.leader().call("PUBLISH", "news", "committed");

      assertThat(subscriber.read()).asString().contains("committed");
    });
  }

  @Test
  void aLeaderThatLosesItsLeaseShouldEndAWaitingPipelineWithOneError() {
    play((world, sites) -> {
      RespClient writer = world.connect(sites.leader().host);
      sites.routesOf(sites.leader()).forEach(Route::stall);
      for (int i = 0; i < 3; i++) {
        writer.send("INCR", "count");
        world.sleep(Duration.ofMillis(10));
      }

      assertThat(writer.read())
          .isInstanceOfSatisfying(
              Reply.Failure.class, error -> assertThat(error.text()).startsWith("UNCOMMITTED"));
      assertThatThrownBy(writer::read).isInstanceOf(IOException.class);
    });
  }
}
