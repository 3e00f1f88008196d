package dev.millrace.engine.server;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no way of loading changes which server expires a key. */
class DatasetReloadTest {
  private static final String DEBUG = "enable-debug-command yes";

  private static void reload(SimulatedServer server, String way) {
    assertThat(server.client().text("DEBUG", way)).isEqualTo("OK");
  }

  @ParameterizedTest
  @CsvSource({"RELOAD, 0", "RELOAD, 3000", "LOADAOF, 0", "LOADAOF, 3000"})
  @Simulated
  void aReplicaShouldKeepWhatItsMasterHasPersisted(String way, long millisBefore) {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start(DEBUG);
    replica.follow(master);
    master.client().call("SET", "session", "v", "PX", 2000);
    master.client().call("HSETEX", "cart", "PX", 2000, "FIELDS", 1, "item", "v");
    replica.awaitOffset(master);
    replica.beginToFollow(SimulatedServer.NOWHERE);
    master.client().call("PERSIST", "session");
    master.client().call("HPERSIST", "cart", "FIELDS", 1, "item");

    sleepMillis(millisBefore);
    reload(replica, way);
    sleepMillis(3000);
    assertThat(replica.client().call("GET", "session")).isNull();
    assertThat(replica.client().call("HGET", "cart", "item")).isNull();

    replica.follow(master);
    replica.awaitOffset(master);
    assertThat(master.infoNumber("stats", "sync_full")).isOne();
    assertThat(replica.client().text("GET", "session")).isEqualTo("v");
    assertThat(replica.client().text("HGET", "cart", "item")).isEqualTo("v");
  }

  @ParameterizedTest
  @ValueSource(strings = {"RELOAD", "LOADAOF"})
  @Simulated
  void aMasterShouldPropagateTheDeletionOfAKeyThatHadExpired(String way) {
    SimulatedServer master = SimulatedServer.start(DEBUG);
    SimulatedServer replica = SimulatedServer.start();
    replica.follow(master);
    master.client().call("DEBUG", "SET-ACTIVE-EXPIRE", 0);
    master.client().call("SET", "k", "v", "PX", 10);
    sleepMillis(100);
    reload(master, way);
    assertThat(master.client().call("GET", "k")).isNull();
    replica.awaitOffset(master);
    assertThat(replica.client().text("DBSIZE")).isEqualTo("0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"RELOAD", "LOADAOF"})
  @Simulated
  void aPausedMasterShouldStillDeleteNoKey(String way) {
    SimulatedServer master = SimulatedServer.start(DEBUG);
    master.client().call("SET", "k", "v", "PX", 100);
    master.client().call("CLIENT", "PAUSE", 60_000, "WRITE");
    sleepMillis(200);
    reload(master, way);
    assertThat(master.client().call("GET", "k")).isNull();
    assertThat(master.client().text("DBSIZE")).isEqualTo("1");
  }

  @Test
  @Simulated
  void aWritableReplicaShouldStillExpireTheKeysOfItsOwnClients() {
    SimulatedServer replica = SimulatedServer.start(DEBUG, "replica-read-only no");
    replica.follow(SimulatedServer.start());
    replica.client().call("SET", "own", "v", "PX", 2000);
    reload(replica, "RELOAD");
    assertThat(replica.client().text("DBSIZE")).isEqualTo("1");
    eventually(() -> replica.client().text("DBSIZE").equals("0"));
  }
}
