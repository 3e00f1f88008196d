package dev.millrace.engine.integration.fullsync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.BaseBreak;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.simulation.machine.SimulatedSocket;
import dev.millrace.engine.simulation.machine.Tap;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Traffic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a replica whose master stops responding in the middle of a full sync. */
@Tag("slow")
@Timeout(120)
class HungFullSyncTest {
  private static final int BASE_BYTES = 4 << 20;

  private static SimulatedServer master() {
    SimulatedServer master = SimulatedServer.start();
    Traffic.set(master.client(), "new", 1000, 10_000, BASE_BYTES);
    return master;
  }

  private static SimulatedServer replica() {
    // Set repl-timeout longer than any test, so that the hung sync never times out.
    return SimulatedServer.start("repl-timeout 3600");
  }

  private static void beginSync(SimulatedServer master, SimulatedServer replica) {
    master.routeTo(replica).bandwidth(BASE_BYTES / 20);
    replica.beginToFollow(master.address());
  }

  private static void hangWhile(
      String loadingField, SimulatedServer master, SimulatedServer replica) {
    eventually(() -> replica.infoNumber("persistence", loadingField) == 1);
    master.routeTo(replica).stall();
  }

  @Simulated
  @Test
  void sentinelCanForceThePromotionOfAReplicaDuringAHungSync() {
    try (SimulatedServer master = master();
        SimulatedServer replica = replica()) {
      RespClient client = replica.client();
      client.text("SET", "old", "data");
      beginSync(master, replica);
      hangWhile("async_loading", master, replica);

      assertThat(client.text("GET", "old")).isEqualTo("data");
      assertThat(replica.info("replication")).containsEntry("replica_priority_after_sync", "100");
      client.text("MULTI");
      client.text("SLAVEOF", "NO", "ONE");
      client.call("CONFIG", "REWRITE");
      client.text("CLIENT", "KILL", "TYPE", "normal");
      client.text("CLIENT", "KILL", "TYPE", "pubsub");
      assertThat(client.wire("EXEC")).startsWith("*4\r\n+OK\r\n");

      assertThat(client.text("SET", "after", "promotion")).isEqualTo("OK");
      assertThat(replica.info("persistence")).containsEntry("async_loading", "0");
      eventually(() ->
          replica.disk.list("/data/appendonlydir").keySet().stream()
              .noneMatch(name -> name.startsWith("temp-partial-")));
      replica.stop();
      replica.restart();
      assertThat(replica.client().text("DBSIZE")).isEqualTo("2");
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void replicaofTakesEffectImmediatelyDuringAHungSync(boolean hasKeys) {
    try (SimulatedServer master = master();
        SimulatedServer replica = replica()) {
      List<SimulatedSocket> links = new ArrayList<>();
      master.host.tapAccepted(socket -> {
        links.add(socket);
        return Tap.NONE;
      });
      if (hasKeys) {
        replica.client().text("SET", "old", "data");
      }
      beginSync(master, replica);
      hangWhile(hasKeys ? "async_loading" : "loading", master, replica);

      // The master becomes reachable on another port, and the old connections stay silent.
      links.forEach(link -> link.lag(Duration.ofHours(1)));
      master.routeTo(replica).resume();
      master.client().text("CONFIG", "SET", "port", 6380);
      assertThat(replica.client().text("REPLICAOF", master.address(), 6380)).isEqualTo("OK");

      replica.awaitEqual(master);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    }
  }

  @Simulated
  @Test
  void anEmptyReplicaShouldReplyLoadingWhileResumingAFullSync() {
    try (SimulatedServer master = master();
        SimulatedServer replica = replica()) {
      master.routeTo(replica).baseBreak(new BaseBreak(BaseBreak.Place.BODY, 0.1, () -> {}));
      beginSync(master, replica);
      eventually(() -> replica.log().contains("the full sync was interrupted"));
      eventually(() -> replica.infoNumber("replication", "master_sync_in_progress") == 0);
      hangWhile("loading", master, replica);

      assertThat(master.infoNumber("replication", "repl_resumed_bases")).isEqualTo(1);
      assertThat(replica.client().wire("GET", "new:1")).startsWith("-LOADING");
      assertThat(replica.info("replication")).containsEntry("slave_priority", "0");
    }
  }
}
