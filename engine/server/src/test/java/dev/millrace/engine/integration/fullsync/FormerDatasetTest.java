package dev.millrace.engine.integration.fullsync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A server without an AOF that is ahead of its new master, and the space for its full sync. */
@Tag("slow")
class FormerDatasetTest {
  private static final String[] WITHOUT_AOF = {"appendonly no", "save 3600 1"};
  private static final int MB = 1 << 20;
  private static final int DATASET_MB = 8;

  private static long savedDatasets(SimulatedServer server) throws IOException {
    try (Stream<Path> files = Files.list(server.directory())) {
      return files.filter(file -> file.toString().contains("/replaced-")).count();
    }
  }

  private static SimulatedServer replicaOf(SimulatedServer master) {
    SimulatedServer replica = SimulatedServer.start(WITHOUT_AOF);
    replica.follow(master);
    replica.awaitEqual(master);
    return replica;
  }

  private static void sendMessages(SimulatedServer master) {
    master.client().text("publish", "__sentinel__:hello", "hello");
    master.client().text("SPUBLISH", "news", "x".repeat(2000));
    master
        .client()
        .text("EVAL", "redis.call('PUBLISH','a',1) return redis.call('PUBLISH','b',2)", 0);
  }

  @Simulated
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void l5_aFormerMasterAndItsReplicaSaveTheirDatasetsOnlyForAWrite(boolean writes, boolean restarts)
      throws IOException {
    try (SimulatedServer former = SimulatedServer.start(WITHOUT_AOF);
        SimulatedServer loyal = replicaOf(former);
        SimulatedServer successor = replicaOf(former)) {
      former.client().text("SET", "shared", 1);
      successor.awaitEqual(former);
      successor.client().text("REPLICAOF", "NO", "ONE");
      sendMessages(former);
      if (writes) {
        former.client().text("SET", "only-here", 1);
      }
      sendMessages(former);
      loyal.awaitEqual(former);

      for (SimulatedServer server : new SimulatedServer[] {loyal, former}) {
        if (restarts) {
          server.stop();
          server.restart();
        }
        server.follow(successor);
        server.awaitEqual(successor);
        assertThat(savedDatasets(server)).isEqualTo(writes ? 1 : 0);
      }
    }
  }

  /** Returns a master with a dump and a base for its replica, each of the dataset's size. */
  private static SimulatedServer filledMaster(int diskMegabytes, String disklessLoad) {
    SimulatedServer master =
        SimulatedServer.startWithDisk(
            (long) diskMegabytes * MB,
            "appendonly no",
            "save 3600 1",
            "repl-diskless-load " + disklessLoad);
    SplittableRandom random = new SplittableRandom(1);
    byte[] value = new byte[MB];
    for (int i = 0; i < DATASET_MB; i++) {
      random.nextBytes(value);
      master.client().text("SET", "key:" + i, value);
    }
    assertThat(master.client().text("SAVE")).isEqualTo("OK");
    return master;
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"swapdb", "disabled"})
  void theBaseForItsOwnReplicasGivesWayToTheFullSyncOfAFormerMaster(String disklessLoad)
      throws IOException {
    try (SimulatedServer former = filledMaster(DATASET_MB * 3 - 1, disklessLoad);
        SimulatedServer successor = replicaOf(former)) {
      successor.client().text("REPLICAOF", "NO", "ONE");
      sendMessages(former);

      former.follow(successor);

      former.awaitEqual(successor);
      assertThat(savedDatasets(former)).isZero();
      assertThat(successor.infoNumber("stats", "sync_full")).isEqualTo(1);
      replicaOf(former).close();
      former.client().text("CONFIG", "SET", "save", "");
    }
  }

  @Simulated
  @Test
  void l5_aDatasetAtRiskIsKeptUntilThereIsRoomToSaveIt() throws IOException {
    try (SimulatedServer former = filledMaster(DATASET_MB * 3 - 1, "swapdb");
        SimulatedServer successor = replicaOf(former)) {
      successor.client().text("REPLICAOF", "NO", "ONE");
      former.client().text("SET", "only-here", 1);

      former.beginToFollow(successor.address());
      eventually(() ->
          former.info("replication").getOrDefault("master_link_down_reason", "").contains("saved"));
      assertThat(former.client().text("GET", "only-here")).isEqualTo("1");

      former.awaitEqual(successor);
      assertThat(savedDatasets(former)).isEqualTo(1);
      former.client().text("CONFIG", "SET", "save", "");
    }
  }
}
