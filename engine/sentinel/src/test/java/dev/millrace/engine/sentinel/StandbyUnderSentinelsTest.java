package dev.millrace.engine.sentinel;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a promoted standby, and failbacks, with real servers and Sentinels in virtual time. */
@Tag("slow")
class StandbyUnderSentinelsTest {
  private static final String PORT = Integer.toString(Host.PORT);

  private static final class Sites {
    final World world;
    final SimulatedServer master = SimulatedServer.start("replica-priority 10");
    final SimulatedServer local = SimulatedServer.start();
    final SimulatedServer distant = SimulatedServer.start("replica-priority 0");
    final List<Service> sentinels = new ArrayList<>();
    final List<String> events = new ArrayList<>();

    Sites(World world) {
      this.world = world;
      local.follow(master);
      distant.follow(master);
      master.client().text("SET", "old", 1);
      for (String name : List.of("s1", "s2")) {
        List<String> directives =
            List.of(
                "sentinel monitor main " + master.address() + " " + PORT + " 1",
                "sentinel down-after-milliseconds main 3000");
        Service sentinel = new Service(world, name, Mode.SENTINEL, directives);
        sentinel.onLogLine(events::add);
        sentinel.start();
        sentinels.add(sentinel);
      }
      sleepMillis(5_000);
    }

    void awaitEvent(String text) {
      eventually(() -> events.stream().anyMatch(line -> line.contains(text)));
    }

    void awaitMaster(SimulatedServer server) {
      eventually(
          () -> sentinels.stream().allMatch(one -> field(one, "ip").equals(server.address())));
    }

    static String field(Service sentinel, String name) {
      return SimulatedSentinels.field(sentinel.call("SENTINEL", "MASTER", "main"), name);
    }

    void loseTheFirstSiteAndGetItBack() {
      sentinels.forEach(Service::kill);
      master.kill();
      local.kill();
      distant.client().text("REPLICAOF", "NO", "ONE");
      distant.client().text("SET", "new", 1);
      master.restart();
      local.restart(master.replicaOf());
      sentinels.forEach(Service::start);
      eventually(() -> distant.infoNumber("replication", "refused_demotions") >= 2);
    }

    /** Fails over to the local replica, and starts the former master as its replica. */
    void replaceTheMaster() {
      master.kill();
      awaitMaster(local);
      ask(distant, "CONFIG", "SET", "replica-priority", 100);
      sleepMillis(12_000);
      master.restart(local.replicaOf());
      master.awaitLink();
    }
  }

  /** Uses a new connection, because a Sentinel closes those of a server that it reconfigures. */
  private static String ask(SimulatedServer server, Object... command) {
    try (RespClient client = server.connect()) {
      return client.text(command);
    }
  }

  @FunctionalInterface
  private interface Story {
    void accept(Sites sites) throws Exception;
  }

  private static void play(long seed, Story story) {
    World.run(Long.getLong("millrace.seed", seed), world -> story.accept(new Sites(world)));
  }

  @Test
  void l5_theStandbyOutlastsTheReturnOfTheFirstSiteAndAFailoverThere() {
    play(
        1,
        sites -> {
          sites.loseTheFirstSiteAndGetItBack();
          Service sentinel = sites.sentinels.getFirst();
          assertThat(sites.events).filteredOn(line -> line.contains("+two-masters")).hasSize(2);
          assertThat(sites.events).noneMatch(line -> line.contains("+convert-to-slave"));
          assertThat(Sites.field(sentinel, "second-master")).startsWith(sites.distant.address());
          assertThat(sentinel.call("INFO", "sentinel").toString()).contains("two_masters:1");

          sites.master.kill();
          sites.awaitMaster(sites.local);
          sites.awaitEvent("#it is a second master");
          sleepMillis(25_000);
          assertThat(sites.events).noneMatch(line -> line.contains("-slave-reconf-sent-timeout"));
          assertThat(sites.distant.client().text("GET", "new")).isEqualTo("1");
          assertThat(sites.distant.infoField("replication", "other_master"))
              .startsWith(sites.local.address());

          sites.distant.beginToFollow(sites.local.address());
          eventually(() -> !sentinel.call("INFO", "sentinel").toString().contains("two_masters"));
        });
  }

  @Test
  void l5_sentinelsThatAreMovedToTheStandbyOneAtATimeCanReplaceItAfterwards() {
    play(
        1,
        sites -> {
          sites.loseTheFirstSiteAndGetItBack();
          for (Service sentinel : sites.sentinels) {
            sentinel.call("SENTINEL", "REMOVE", "main");
            sentinel.call("SENTINEL", "MONITOR", "main", sites.distant.address(), PORT, "1");
            sentinel.call("SENTINEL", "SET", "main", "down-after-milliseconds", "3000");
            sleepMillis(25_000);
            assertThat(sites.distant.client().text("GET", "new")).isEqualTo("1");
          }
          sites.master.follow(sites.distant);
          sleepMillis(12_000);

          sites.distant.kill();
          sites.awaitMaster(sites.master);
          sites.distant.restart();
          eventually(() -> ask(sites.distant, "ROLE").startsWith("[slave"));
          assertThat(ask(sites.master, "GET", "new")).isEqualTo("1");
        });
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aFailbackByPrioritiesRightAfterTheReturnPromotesTheFormerMaster(long seed) {
    play(
        seed,
        sites -> {
          sites.replaceTheMaster();
          // The master hands over only to a replica whose ACK has shown that it is current.
          eventually(
              () -> !ask(sites.local, "INFO", "replication").matches("(?s).*lag_seconds=[^0].*"));
          sites.events.clear();
          assertThat(sites.sentinels.getFirst().call("SENTINEL", "FAILOVER", "main"))
              .isEqualTo(new Reply.Status("OK"));

          sites.awaitEvent("+promoted-slave");
          assertThat(sites.events)
              .anyMatch(line -> line.contains("+promoted-slave slave " + sites.master.address()));
        });
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aFailbackByNameLosesNoWrite(long seed) {
    play(
        seed,
        sites -> {
          sites.replaceTheMaster();
          long[] acknowledged = {0};
          Future<?> writer =
              sites.world.spawn(
                  "writer",
                  () -> {
                    try (RespClient client = sites.local.connect()) {
                      while (client.wire("INCR", "n").startsWith(":")) {
                        acknowledged[0]++;
                        sleepMillis(5);
                      }
                    }
                  });

          try (var operator = sites.world.connect(sites.sentinels.getFirst().host)) {
            operator.timeout(Duration.ofSeconds(30));
            assertThat(
                    operator.call(
                        "SENTINEL", "FAILOVER", "main", "TO", sites.master.address(), PORT))
                .isEqualTo(new Reply.Status("OK"));
          }

          eventually(writer::isDone);
          sites.awaitMaster(sites.master);
          assertThat(acknowledged[0]).isPositive().hasToString(ask(sites.master, "GET", "n"));
        });
  }
}
