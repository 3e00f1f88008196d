package dev.millrace.engine.sentinel;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.testing.RespClient;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how a Sentinel treats a replica that returns with its master's base first. */
@Tag("slow")
class BaseFirstUnderSentinelsTest {

  /** A master, a replica that has missed writes, and one that has not. */
  private static final class Group {
    final SimulatedServer master = node();
    final SimulatedServer returning = node();
    final SimulatedServer steady = node();
    final List<String> events = new ArrayList<>();

    Group(World world) {
      returning.follow(master);
      steady.follow(master);
      Service sentinel =
          new Service(
              world,
              "sentinel",
              Mode.SENTINEL,
              List.of(
                  "sentinel monitor main " + master.address() + " " + Host.PORT + " 1",
                  "sentinel down-after-milliseconds main 3000"));
      sentinel.onLogLine(events::add);
      sentinel.start();
      master.client().text("SET", "old", 1);
      sleepMillis(12_000);
      returning.client().text("CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong");
      returning.client().text("CLIENT", "KILL", "TYPE", "master");
      for (int i = 0; i < 500; i++) {
        master.client().text("SET", "key:" + i % 50, "v".repeat(1000) + i);
      }
      master.client().text("BGREWRITEAOF");
      eventually(() -> master.log().contains("wrote an AOF base"));
      sleepMillis(12_000);
      returning.routeTo(master).bandwidth(20_000);
      events.clear();
    }

    void comeBack(String awaitedState) {
      returning.client().text("CONFIG", "SET", "masteruser", "", "masterauth", "");
      await(awaitedState);
    }

    void await(String state) {
      eventually(() -> returning.infoField("replication", "repl_skip_state").equals(state));
    }

    void assertFailsOverTo(SimulatedServer replica) {
      String digest = master.client().text("DEBUG", "DIGEST");
      master.kill();
      eventually(() -> events.stream().anyMatch(line -> line.contains("+promoted-slave")));
      // The Sentinel has closed the connections of its clients.
      try (RespClient client = replica.connect()) {
        assertThat(client.text("ROLE")).startsWith("[master");
        assertThat(client.text("DEBUG", "DIGEST")).isEqualTo(digest);
      }
    }
  }

  private static void play(Consumer<Group> story) {
    World.run(Long.getLong("millrace.seed", 1), world -> story.accept(new Group(world)));
  }

  private static SimulatedServer node() {
    return SimulatedServer.start(
        "repl-skip-replay always", "repl-backlog-size 16kb", "aof-segment-size 64kb");
  }

  @Test
  void aReturnThatGoesWellCausesNoEvent() {
    play(group -> {
      group.returning.client().text("CONFIG", "SET", "key-load-delay", 200_000);

      group.comeBack("fetching");
      group.await("none");
      sleepMillis(12_000);

      assertThat(group.events).isEmpty();
      assertThat(group.returning.log()).doesNotContain("is stale");
    });
  }

  @Test
  void aLoadingReplicaRanksByTheDatasetThatItServes() {
    play(group -> {
      group.returning.client().text("CONFIG", "SET", "key-load-delay", 400_000);
      group.comeBack("loading");
      sleepMillis(2000);

      group.assertFailsOverTo(group.steady);
      eventually(() -> group.events.stream().anyMatch(line -> line.contains("+slave-reconf-done")));
    });
  }

  @Test
  void aFetchingReplicaIsPromotedWithAllWrites() {
    play(group -> {
      group.comeBack("fetching");
      group.returning.awaitOffset(group.master);
      group.steady.kill();

      group.assertFailsOverTo(group.returning);
    });
  }

  @Test
  void aFetchingReplicaYieldsToOneThatIsAsCurrentAndHasNoGap() {
    play(group -> {
      group.comeBack("fetching");
      group.returning.awaitOffset(group.master);

      group.assertFailsOverTo(group.steady);
    });
  }
}
