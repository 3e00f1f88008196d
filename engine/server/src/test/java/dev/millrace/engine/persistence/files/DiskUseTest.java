package dev.millrace.engine.persistence.files;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that replication puts no keys on the disk of a server without persistence. */
class DiskUseTest {
  private static final String FOR_REPLICAS = "/data/appendonlydir-replicas";

  private static SimulatedServer withoutPersistence() {
    return SimulatedServer.start("appendonly no", "save \"\"", "rdbcompression no");
  }

  private static void replicate(SimulatedServer master, SimulatedServer replica, String value) {
    master.client().text("SET", "token", value);
    eventually(() -> replica.client().text("GET", "token").equals(value));
  }

  private static boolean holds(SimulatedServer server, String directory, String value) {
    return server.disk.list(directory).keySet().stream()
        .filter(name -> name.endsWith(".aof") || name.endsWith(".rdb"))
        .map(name -> new String(server.disk.read(directory, name), ISO_8859_1))
        .anyMatch(content -> content.contains(value));
  }

  @Test
  @Simulated
  void aFullSyncAndTheStreamShouldWriteNothing() {
    for (int bytes : List.of(10, 3_000_000)) {
      SimulatedServer master = withoutPersistence();
      SimulatedServer replica = withoutPersistence();
      master.client().text("SET", "before", "v".repeat(bytes));
      long free = master.disk.freeBytes() + replica.disk.freeBytes();
      replica.follow(master);
      replicate(master, replica, "secret");
      assertThat(replica.digest()).isEqualTo(master.digest());
      assertThat(master.disk.takeMinFreeBytes() + replica.disk.takeMinFreeBytes()).isEqualTo(free);
    }
  }

  @Test
  @Simulated
  void theAofForReplicasShouldBeOnDiskOnlyWhileRetentionIsSet() {
    SimulatedServer master = withoutPersistence();
    SimulatedServer replica = withoutPersistence();
    replica.follow(master);
    for (String value : List.of("first", "second")) {
      master.client().text("CONFIG", "SET", "aof-retention-time", 60);
      replicate(master, replica, value);
      eventually(() -> holds(master, FOR_REPLICAS, value));
      master.client().text("CONFIG", "SET", "aof-retention-time", 0);
      replicate(master, replica, "later");
      eventually(() -> !holds(master, FOR_REPLICAS, value));
    }
    assertThat(master.infoNumber("stats", "sync_full")).isOne();
  }

  @Test
  @Simulated
  void aDumpOfAnotherHistoryShouldWinOverAnAofThatWasLeftBeforeIt() {
    SimulatedServer master = withoutPersistence();
    SimulatedServer server = SimulatedServer.start();
    server.client().text("SET", "old", "1");
    server.client().text("CONFIG", "SET", "appendonly", "no", "save", "");
    server.follow(master);
    replicate(master, server, "new");
    server.client().text("REPLICAOF", "NO", "ONE");
    SimulatedServer.sleepMillis(2000);
    server.client().text("SAVE");

    server.kill();
    server.restart();

    assertThat(server.digest()).isEqualTo(master.digest());
  }

  @Test
  @Simulated
  void turningPersistenceOffShouldStopTheWritesToTheAof() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = withoutPersistence();
    replica.follow(master);
    replicate(master, replica, "stored");
    master.client().text("CONFIG", "SET", "appendonly", "no", "save", "");
    replicate(master, replica, "secret");
    assertThat(holds(master, "/data/appendonlydir", "stored")).isTrue();
    assertThat(holds(master, "/data/appendonlydir", "secret")).isFalse();
    SimulatedServer.sleepMillis(2000);
    assertThat(master.disk.list("/data/appendonlydir/ledger")).containsKey("abandoned");

    master.client().text("CONFIG", "SET", "appendonly", "yes");
    eventually(() -> holds(master, "/data/appendonlydir", "secret"));
    assertThat(master.infoNumber("stats", "sync_full")).isOne();
  }
}
