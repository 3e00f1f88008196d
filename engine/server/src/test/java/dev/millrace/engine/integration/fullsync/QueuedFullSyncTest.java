package dev.millrace.engine.integration.fullsync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device.Operation;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a full sync whose base is complete, but which must wait for a transfer thread. */
@Tag("slow")
class QueuedFullSyncTest {
  private static final int CATCH_UPS_AT_ONCE = 3;

  private static SimulatedServer startMaster(String... more) {
    List<String> directives = new ArrayList<>(List.of(more));
    directives.addAll(List.of("appendonly yes", "repl-backlog-size 16kb", "rdbcompression no"));
    SimulatedServer master = SimulatedServer.start(directives.toArray(String[]::new));
    for (int i = 0; i < 80; i++) {
      master.client().text("SET", "k" + i % 30, "v".repeat(50_000));
    }
    return master;
  }

  /** Connects replicas whose first reads take 15 s. */
  private static void occupyTransferThreads(SimulatedServer master) {
    sleepMillis(2000);
    master.disk.device().delay(Operation.READ, Duration.ofSeconds(15));
    for (int i = 0; i < CATCH_UPS_AT_ONCE; i++) {
      RespClient replica = master.connect();
      replica.send("PSYNC", master.infoField("replication", "master_replid"), 1);
      assertThat(replica.nextLine()).isEqualTo("+CONTINUE");
    }
    sleepMillis(100);
    master.disk.device().repair();
  }

  @ParameterizedTest
  @CsvSource({"no,no", "no,yes", "zstd,no", "zstd,yes"})
  @Simulated
  void aReplicaShouldNotTimeOutWhileItWaits(String compression, String rdbChannel) {
    String[] link = {"repl-compression " + compression, "repl-rdb-channel " + rdbChannel};
    SimulatedServer master = startMaster(link);
    occupyTransferThreads(master);
    SimulatedServer replica = SimulatedServer.start(link[0], link[1], "repl-timeout 3");

    replica.beginToFollow(master.address());
    sleepMillis(10_000);
    assertThat(master.infoNumber("replication", "repl_bytes_from_base")).isZero();

    replica.awaitEqual(master);
    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    assertThat(master.infoNumber("replication", "repl_resumed_bases")).isZero();
  }

  @Test
  @Simulated
  void l1_newlinesShouldPrecedeTheHeaderAndNeverFollowIt() throws IOException {
    SimulatedServer master = startMaster();
    occupyTransferThreads(master);
    RespClient replica = master.connect();
    replica.send("PSYNC", "?", "-1");
    String offset = replica.nextLine().split(" ", -1)[2];
    assertThat(new String(replica.readBytes(5), StandardCharsets.US_ASCII))
        .isEqualTo("\n".repeat(5));

    int length = Integer.parseInt(replica.nextLine().substring(1));
    // The base is larger than the socket's buffers, so its transfer outlasts this pause.
    sleepMillis(3000);

    String base =
        master.disk.list("/data/appendonlydir").keySet().stream()
            .filter(name -> name.matches("base-0*" + offset + "\\.rdb"))
            .findAny()
            .orElseThrow();
    assertThat(replica.readBytes(length))
        .isEqualTo(Files.readAllBytes(master.logDirectory().resolve(base)));
    assertThat(replica.readBytes(1)).containsExactly('*');
  }
}
