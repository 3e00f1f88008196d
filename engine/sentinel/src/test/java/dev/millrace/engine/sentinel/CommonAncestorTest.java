package dev.millrace.engine.sentinel;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server starts at the master's address from an old dump of the master. */
@Tag("slow")
class CommonAncestorTest {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final String[] WITHOUT_AOF = {"appendonly no", "save 3600 1"};

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void l5_theWritesOfTheSideThatLosesAreSavedToAFile(boolean sentinelSeesTheChange) {
    World.run(
        Long.getLong("millrace.seed", 1),
        world -> {
          Service master = started(world, "master", Mode.STANDALONE, WITHOUT_AOF);
          String address = master.host.address() + " " + Host.PORT;
          Service replica = started(world, "replica", Mode.STANDALONE, WITHOUT_AOF);
          replica.call("REPLICAOF", master.host.address(), Integer.toString(Host.PORT));
          world.await("the sync", LIMIT, () -> isLinkUp(replica));
          master.call("SET", "ancestor", "1");
          master.call("SAVE");
          master.call("SET", "production", "1");
          Service sentinel =
              started(world, "sentinel", Mode.SENTINEL, "sentinel monitor main " + address + " 1");
          world.sleep(Duration.ofSeconds(12));

          if (sentinelSeesTheChange) {
            sentinel.freeze();
          } else {
            sentinel.kill();
          }
          replica.freeze();
          restart(world, master);
          master.call("SET", "staging", "1");
          master.call("SAVE");
          restart(world, master);
          if (sentinelSeesTheChange) {
            sentinel.thaw();
          } else {
            sentinel.start();
          }
          replica.thaw();

          Service loser = sentinelSeesTheChange ? master : replica;
          String discarded = sentinelSeesTheChange ? "staging" : "production";
          world.await(
              "the sync of " + loser,
              LIMIT,
              () -> isLinkUp(loser) && loser.call("EXISTS", discarded).equals(new Reply.Number(0)));
          assertThat(savedDataset(loser)).contains(discarded);
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void l5_aMasterThatReturnsFromItsOwnDumpIsReplacedOnlyIfItHasLostAWrite(boolean losesAWrite) {
    World.run(
        Long.getLong("millrace.seed", 1),
        world -> {
          Service master = started(world, "master", Mode.STANDALONE, WITHOUT_AOF);
          String address = master.host.address() + " " + Host.PORT;
          Service replica = started(world, "replica", Mode.STANDALONE, "replicaof " + address);
          world.await("the sync", LIMIT, () -> isLinkUp(replica));
          started(world, "sentinel", Mode.SENTINEL, "sentinel monitor main " + address + " 1");
          master.call("SET", "ancestor", "1");
          master.call("SAVE");
          if (losesAWrite) {
            master.call("SET", "production", "1");
          }
          world.sleep(Duration.ofSeconds(12));

          restart(world, master);

          Service follower = losesAWrite ? master : replica;
          world.sleep(Duration.ofSeconds(30));
          assertThat(isLinkUp(follower)).isTrue();
          assertThat(follower.call("DBSIZE")).isEqualTo(new Reply.Number(losesAWrite ? 2 : 1));
        });
  }

  private static Service started(World world, String name, Mode mode, String... directives)
      throws Exception {
    Service service = new Service(world, name, mode, List.of(directives));
    restart(world, service);
    return service;
  }

  private static void restart(World world, Service service) throws Exception {
    if (service.isRunning()) {
      service.kill();
    }
    service.start();
    world.await(service + " is ready", LIMIT, service::isReady);
  }

  private static boolean isLinkUp(Service server) {
    return server.call("INFO", "replication").toString().contains("master_link_status:up");
  }

  private static String savedDataset(Service server) throws IOException {
    try (FileSystem disk = server.disk.mount();
        Stream<Path> files = Files.list(disk.getPath("/data"))) {
      Path saved =
          files.filter(file -> file.toString().contains("replaced-")).findFirst().orElseThrow();
      return Files.readString(saved, StandardCharsets.ISO_8859_1);
    }
  }
}
