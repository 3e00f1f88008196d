package dev.millrace.engine.integration.resync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Earlier replication IDs travel with the dataset, and prove no more than a common ancestor. */
@Timeout(120)
@Tag("slow")
class EarlierIdsTest {
  private static final String[] RDB_ONLY = {"appendonly no", "save 3600 1"};

  private static String history(SimulatedServer server) {
    return RespClient.render(server.client().call("MILLRACE", "HISTORY"));
  }

  private static String id(SimulatedServer server) {
    return server.infoField("replication", "master_replid");
  }

  private static void writeAndRestart(SimulatedServer server, int times) {
    for (int i = 0; i < times; i++) {
      server.client().text("SET", "key:" + id(server), i);
      server.stop();
      server.restart();
    }
  }

  private static List<Path> replaced(SimulatedServer server) throws IOException {
    try (Stream<Path> files = Files.list(server.directory())) {
      return files.filter(file -> file.toString().contains("/replaced-")).toList();
    }
  }

  private static byte[] dumpOf(SimulatedServer server) throws IOException {
    server.client().text("SAVE");
    return Files.readAllBytes(server.directory().resolve("dump.rdb"));
  }

  private static void restartFrom(byte[] dump, SimulatedServer server, String... directives)
      throws IOException {
    server.kill();
    Files.write(server.directory().resolve("dump.rdb"), dump);
    server.restart(directives);
  }

  @Simulated
  @Test
  void l5_aServerWithoutAnAofKeepsItsIdsThroughRestarts() {
    SimulatedServer server = SimulatedServer.start(RDB_ONLY);
    String first = id(server);

    writeAndRestart(server, 4);

    assertThat(history(server)).contains(first);
    assertThat(server.infoNumber("replication", "master_replids_known")).isEqualTo(5);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"+@all", "+psync +replconf +ping +info", "+psync +replconf +ping"})
  void l5_aFullSyncBringsTheMastersIdsWhichOutliveARestart(String permissions) {
    SimulatedServer master = SimulatedServer.start("user repl on >secret " + permissions);
    writeAndRestart(master, 3);
    master.client().text("SET", "last", 1);
    master.client().text("BGREWRITEAOF");
    eventually(() -> master.infoNumber("persistence", "aof_rewrites") == 1);

    SimulatedServer replica =
        SimulatedServer.start(master.replicaOf(), "masteruser repl", "masterauth secret");
    replica.awaitEqual(master);
    eventually(() -> history(replica).equals(history(master)));

    replica.stop();
    master.stop();
    replica.restart();
    assertThat(replica.infoNumber("replication", "master_replids_known")).isEqualTo(4);
  }

  @Simulated
  @Test
  void l5_theIdsInADumpThatBecameABaseDoNotSpread() throws IOException {
    SimulatedServer origin = SimulatedServer.start(RDB_ONLY);
    writeAndRestart(origin, 2);
    SimulatedServer copy = SimulatedServer.start(RDB_ONLY);
    restartFrom(dumpOf(origin), copy, "appendonly yes");

    SimulatedServer replica = SimulatedServer.start(copy.replicaOf());
    replica.awaitEqual(copy);

    assertThat(replica.digest()).isEqualTo(origin.digest());
    assertThat(replica.infoNumber("replication", "master_replids_known")).isEqualTo(1);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void l5_aStagingServerSavesItsOwnWritesBeforeItFollowsItsOrigin(int restarts) throws IOException {
    SimulatedServer origin = SimulatedServer.start();
    origin.client().text("SET", "seed", 1);
    SimulatedServer staging = SimulatedServer.start(RDB_ONLY);
    restartFrom(dumpOf(origin), staging);
    staging.client().text("SET", "staged", 1);
    writeAndRestart(staging, restarts);

    staging.follow(origin);

    staging.awaitEqual(origin);
    assertThat(replaced(staging)).hasSize(1);
    assertThat(Files.readString(replaced(staging).getFirst(), StandardCharsets.ISO_8859_1))
        .contains("staged");
  }

  @Simulated
  @Test
  void aServerThatCanRollBackSavesOnlyTheDiscardedWrites() throws IOException {
    SimulatedServer first = SimulatedServer.start();
    SimulatedServer second = SimulatedServer.start(first.replicaOf());
    second.awaitLink();
    first.client().text("SET", "shared", 1);
    second.awaitEqual(first);
    second.client().text("REPLICAOF", "NO", "ONE");
    first.client().text("SET", "discarded", 1);

    first.follow(second);

    first.awaitEqual(second);
    assertThat(first.log()).contains("they are kept in");
    assertThat(replaced(first)).isEmpty();
  }

  @Simulated
  @Test
  void l5_underSentinelAReplicaWaitsIfItsMasterLoadsTheSameDumpAsAtItsPreviousStart()
      throws IOException {
    SimulatedServer master = SimulatedServer.start(RDB_ONLY);
    SimulatedServer replica = SimulatedServer.start(master.replicaOf(), "appendonly no");
    replica.awaitLink();
    master.client().text("SET", "key", "old");
    replica.awaitEqual(master);
    byte[] dump = dumpOf(master);
    restartFrom(dump, master);
    master.client().text("SET", "key", "new");
    replica.awaitEqual(master);
    replica.client().text("MILLRACE", "GUARD", 600_000);

    restartFrom(dump, master);

    eventually(() -> replica.log().contains("waiting for a Sentinel"));
    assertThat(replica.client().text("GET", "key")).isEqualTo("new");
  }

  @Simulated
  @Test
  void l5_underSentinelAReplicaWaitsIfAStagingServerTakesItsMastersAddress() throws IOException {
    SimulatedServer master = SimulatedServer.start(RDB_ONLY);
    SimulatedServer replica = SimulatedServer.start(master.replicaOf());
    replica.awaitLink();
    master.client().text("SET", "seed", 1);
    SimulatedServer staging = SimulatedServer.start(RDB_ONLY);
    restartFrom(dumpOf(master), staging);
    writeAndRestart(staging, 2);
    master.client().text("SET", "ours", 1);
    replica.awaitEqual(master);
    replica.client().text("MILLRACE", "GUARD", 600_000);

    restartFrom(dumpOf(staging), master);

    eventually(() -> replica.log().contains("waiting for a Sentinel"));
    assertThat(replica.client().text("GET", "ours")).isEqualTo("1");
  }
}
