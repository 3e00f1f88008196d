package dev.millrace.engine.server;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Signals;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests shutdown of a running server, in particular while a replica is lagging. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
@Tag("server")
class ShutdownTest {
  private static final String FAILED = "-ERR Errors trying to SHUTDOWN. Check logs.\r\n";

  @Test
  @Simulated
  void shouldPauseWritesAndExitOnceTheReplicaHasCaughtUp() {
    SimulatedServer master = SimulatedServer.start("shutdown-timeout 300", "save ''");
    RespClient replica = laggingReplica(master, master::connect);
    RespClient admin = master.connect();
    admin.send("SHUTDOWN");
    awaitShuttingDown(master);
    RespClient writer = master.connect();
    writer.send("SET", "k", "3");

    sleepMillis(300);
    assertThat(master.isAlive()).isTrue();
    assertThat(writer.hasInput()).isFalse();
    assertThat(master.client().text("GET", "k")).isEqualTo("2");

    acknowledgeAll(master, replica);
    master.awaitCleanExit();
    assertThat(master.log())
        .contains("1 of 1 replicas are in sync when shutting down")
        .doesNotContain("Lagging replica");
  }

  @Test
  @Simulated
  void aScheduledSaveShouldNotBeginWhileTheServerStops() {
    SimulatedServer server = SimulatedServer.start("rdb-key-save-delay 10000000", "save ''");
    RespClient client = server.client();
    client.text("SET", "k", "1");
    client.text("BGREWRITEAOF");
    sleepMillis(100);
    assertThat(client.text("BGSAVE", "SCHEDULE")).contains("scheduled");
    // The executor runs on during the last fsync, after the rewrite has been cancelled.
    server.disk.device().delayFsyncs(Duration.ofSeconds(1));
    client.text("SET", "k", "2");

    client.send("SHUTDOWN", "NOSAVE");

    server.awaitCleanExit();
    assertThat(server.disk.list("/data").keySet()).noneMatch(name -> name.endsWith("dump.rdb"));
  }

  @Test
  void shouldWaitForTheReplicaAndThenSaveOnSigterm() throws Exception {
    try (LiveServer master =
        LiveServer.start("--shutdown-timeout", "300", "--save", "900 1", "--appendonly", "no")) {
      RespClient replica = laggingReplica(master, master::connect);
      master.terminate();
      awaitShuttingDown(master);
      acknowledgeAll(master, replica);
      master.awaitExit();
      assertThat(Files.exists(master.directory().resolve("dump.rdb"))).isTrue();
      assertThat(master.log()).contains("is now ready to exit, bye bye...");
    }
  }

  @Test
  @Simulated
  void shouldExitAfterTheTimeoutDespiteALaggingReplica() {
    SimulatedServer master = SimulatedServer.start("shutdown-timeout 1", "save ''");
    laggingReplica(master, master::connect);
    master.connect().send("SHUTDOWN");
    master.awaitCleanExit();
    assertThat(master.log())
        .contains("Lagging replica", "0 of 1 replicas are in sync when shutting down");
  }

  @Test
  @Simulated
  void sigtermShouldStopAPausedReplicaThatHasUnappliedWrites() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start(master.replicaOf());
    eventually(() -> replica.client().text("INFO").contains("master_link_status:up"));
    replica.client().text("CLIENT", "PAUSE", "600000", "WRITE");
    master.client().text("SET", "k", new byte[5_000_000]);
    eventually(() -> {
      long read = replica.infoNumber("stats", "total_net_repl_input_bytes");
      sleepMillis(100);
      return read == replica.infoNumber("stats", "total_net_repl_input_bytes");
    });

    replica.terminate();

    assertThat(replica.awaitExitStatus()).isZero();
  }

  @Test
  @Simulated
  void theFinalSaveShouldHoldEveryAcknowledgedWrite() {
    SimulatedServer server = SimulatedServer.start("save 900 1", "appendonly no");
    server.client().text("DEBUG", "POPULATE", "100");
    // Use a per-key delay to make the final save take one second. Also check that the final save
    // ignores snapshot-max-rate: at this rate, the save would take hours.
    server.client().text("CONFIG", "SET", "snapshot-max-rate", 1, "rdb-key-save-delay", 10_000);
    RespClient writer = server.connect();
    long acknowledged = Long.parseLong(writer.text("INCR", "n"));
    server.terminate();
    try {
      while (true) {
        acknowledged = Long.parseLong(writer.text("INCR", "n"));
      }
    } catch (UncheckedIOException closed) {
      server.awaitCleanExit();
    }

    server.restart();
    assertThat(server.client().text("GET", "n")).isEqualTo(Long.toString(acknowledged));
  }

  @Test
  @Simulated
  void duringShutdownAReplicaShouldNeitherAcknowledgeWritesNorBePromoted() {
    SimulatedServer master = SimulatedServer.start();
    SimulatedServer replica = SimulatedServer.start(master.replicaOf());
    master.client().text("SET", "k", "1");
    eventually(() -> master.client().text("WAIT", 1, 100).equals("1"));
    replica.client().text("CONFIG", "SET", "rdb-key-save-delay", 600_000_000);
    replica.connect().send("SHUTDOWN", "SAVE");
    awaitShuttingDown(replica);

    master.client().text("SET", "k", "2");
    assertThat(master.client().text("WAIT", 1, 300)).isEqualTo("0");
    String id = replica.infoField("replication", "master_replid");
    assertThat(replica.connect().wire("PSYNC", id, 1, "FAILOVER")).contains("is shutting down");

    replica.connect().send("SHUTDOWN", "NOSAVE");
    replica.awaitCleanExit();
  }

  @Test
  @Simulated
  void aFailedFinalSaveShouldNotStopWrites() {
    SimulatedServer server = SimulatedServer.start("save 900 1", "appendonly no");
    server.disk.fillUpTo(0);
    assertThat(server.client().wire("SHUTDOWN")).isEqualTo(FAILED);
    assertThat(server.client().text("SET", "k", "v")).isEqualTo("OK");
  }

  @Test
  void aForcedShutdownShouldReportAMissingAofFile() throws Exception {
    try (LiveServer server = LiveServer.start("--appendfsync", "always")) {
      server.client().text("SET", "k", "v");
      // Pause the cron. Otherwise the server could notice the deleted segment and repair the AOF
      // before the shutdown.
      server.client().text("DEBUG", "PAUSE-CRON", 1);
      String segment = new SegmentName(0).fileName();
      Files.delete(server.logDirectory().resolve(segment));
      server.connect().send("SHUTDOWN", "FORCE");
      assertThat(server.awaitExitStatus()).isOne();
      assertThat(server.log()).contains(segment + " is missing");
      assertThat(server.log().lines().toList().getLast()).contains("A file of the AOF is missing");
    }
  }

  @Test
  void shutdownAfterAnAofFailureShouldExitWithStatusOne() throws Exception {
    try (LiveServer server = LiveServer.start("--aof-segment-size", "4096")) {
      // Replace the data directory with a file, so that the next segment cannot be created.
      server.client().text("DEBUG", "PAUSE-CRON", 1);
      // Suspend the server, or it could recreate the directory between the next two steps.
      Signals.freeze(server.processId());
      Path away = Files.move(server.directory(), Path.of(server.directory() + ".away"));
      Files.createFile(server.directory());
      Signals.thaw(server.processId());
      await()
          .until(() -> {
            // The write that finds the failure gets no reply.
            try (RespClient writer = server.connect()) {
              writer.send("SET", "k", new byte[5000]);
            }
            return server.infoField("persistence", "aof_last_write_status").equals("err");
          });
      assertThat(server.client().wire("SHUTDOWN")).isEqualTo(FAILED);
      Files.delete(server.directory());
      Files.move(away, server.directory());
      server.client().text("DEBUG", "PAUSE-CRON", 0);

      server.connect().send("SHUTDOWN", "SAVE");

      assertThat(server.awaitExitStatus()).isOne();
      assertThat(server.log().lines().toList().getLast()).contains("The AOF had failed");
      assertThat(server.directory().resolve("dump.rdb")).isRegularFile();
    }
  }

  @Test
  @Simulated
  void shouldNotWaitOnShutdownNow() {
    SimulatedServer master = SimulatedServer.start("shutdown-timeout 300", "save ''");
    laggingReplica(master, master::connect);
    master.connect().send("SHUTDOWN", "NOW");
    assertThat(master.awaitExitStatus()).isZero();
    assertThat(master.log()).doesNotContain("Waiting for replicas");
  }

  @Test
  @Simulated
  void shouldKeepRunningWhenTheShutdownIsAborted() {
    SimulatedServer master = SimulatedServer.start("shutdown-timeout 300", "save ''");
    laggingReplica(master, master::connect);
    RespClient one = master.connect();
    RespClient two = master.connect();
    one.send("SHUTDOWN");
    two.send("SHUTDOWN", "NOSAVE");
    awaitShuttingDown(master);
    RespClient writer = master.connect();
    writer.send("SET", "k", "3");

    assertThat(master.client().text("SHUTDOWN", "ABORT")).isEqualTo("OK");
    assertThat(one.readWire()).isEqualTo(FAILED);
    assertThat(two.readWire()).isEqualTo(FAILED);
    assertThat(writer.readWire()).isEqualTo("+OK\r\n");
    assertThat(master.client().text("INFO", "server")).doesNotContain("shutdown_in_milliseconds");
    assertThat(master.client().wire("SHUTDOWN", "ABORT")).contains("No shutdown in progress");
    assertThat(master.log()).contains("Shutdown manually aborted.");
  }

  @Test
  void shouldAbortAShutdownStartedByASignal() throws Exception {
    try (LiveServer master = LiveServer.start("--shutdown-timeout", "300", "--save", "")) {
      laggingReplica(master, master::connect);
      master.terminate();
      awaitShuttingDown(master);

      assertThat(master.client().text("SHUTDOWN", "ABORT")).isEqualTo("OK");
      assertThat(master.client().text("SET", "k", "3")).isEqualTo("OK");
      assertThat(master.log()).contains("Received SIGTERM scheduling shutdown...");
    }
  }

  @Test
  void shouldKeepRunningAfterSigtermIfTheSaveFails() throws Exception {
    try (LiveServer server = LiveServer.start("--save", "900 1", "--appendonly", "no")) {
      server.client().text("SET", "k", "1");
      // The save fails, because a file cannot replace a directory.
      Path inTheWay = Files.createDirectory(server.directory().resolve("dump.rdb"));
      server.terminate();
      while (!server.log().contains("Errors trying to shut down the server")) {
        Thread.sleep(5);
      }
      assertThat(server.client().text("GET", "k")).isEqualTo("1");

      Files.delete(inTheWay);
      server.terminate();
      server.awaitExit();
      assertThat(inTheWay).isRegularFile();
    }
  }

  @Test
  void shouldExitImmediatelyOnASecondSigint() throws Exception {
    try (LiveServer master = LiveServer.start("--shutdown-timeout", "300", "--save", "")) {
      laggingReplica(master, master::connect);
      Signals.interrupt(master.processId());
      awaitShuttingDown(master);
      Signals.interrupt(master.processId());
      master.awaitExit();
      assertThat(master.log()).contains("You insist... exiting now.");
    }
  }

  @Test
  @Timeout(120)
  void shouldIgnoreSighupAndExitCleanlyOnSigtermWhileLoading() throws Exception {
    try (LiveServer server = LiveServer.start("--appendonly", "no", "--save", "3600 1")) {
      server.client().text("DEBUG", "POPULATE", "2000");
      Signals.hangUp(server.processId());
      assertThat(server.client().text("SAVE")).isEqualTo("OK");
      long bytes = Files.size(server.directory().resolve("dump.rdb"));
      server.kill();

      CompletableFuture<Void> terminated =
          CompletableFuture.runAsync(() -> terminateWhenLoading(server));
      assertThatThrownBy(() -> server.restart("--key-load-delay", "100000"))
          .hasMessageContaining("exited with status 0");
      terminated.get();
      assertThat(server.directory().resolve("dump.rdb")).hasSize(bytes);
    }
  }

  private static void terminateWhenLoading(LiveServer server) {
    while (true) {
      try (RespClient client = RespClient.connect(server.port())) {
        String info = client.text("INFO");
        if (info.contains("\r\nloading:1\r\n")) {
          String process = info.replaceFirst("(?s).*\r\nprocess_id:(\\d+).*", "$1");
          ProcessHandle.of(Long.parseLong(process)).orElseThrow().destroy();
          return;
        }
      } catch (UncheckedIOException e) {
        LockSupport.parkNanos(5_000_000);
      }
    }
  }

  @Test
  void shouldKeepAofMetadataWhenStoppedRightAfterStartup() throws Exception {
    try (LiveServer server = LiveServer.start()) {
      server.client().text("SET", "k", "1");
      String id = server.infoField("replication", "master_replid");
      server.stop();
      server.restart();
      assertThat(server.client().text("GET", "k")).isEqualTo("1");
      // Check that the AOF's metadata (the ledger) has survived. The server must have read its
      // previous replication ID from the ledger, and must have logged no problem with it.
      assertThat(server.infoField("replication", "master_replid2")).isEqualTo(id);
      assertThat(server.log()).doesNotContain("ledger");
    }
  }

  /** Connects a replica that has acknowledged only the first of two writes. */
  private static RespClient laggingReplica(Peer master, Supplier<RespClient> connect) {
    master.client().text("SET", "k", "1");
    String id = master.infoField("replication", "master_replid");
    RespClient replica = connect.get();
    long next = master.offset() + 1;
    assertThat(replica.text("PSYNC", id, Long.toString(next))).startsWith("CONTINUE");
    replica.send("REPLCONF", "ACK", Long.toString(next - 1));
    master.client().text("SET", "k", "2");
    return replica;
  }

  private static void acknowledgeAll(Peer master, RespClient replica) {
    replica.send("REPLCONF", "ACK", Long.toString(master.offset()));
  }

  private static void awaitShuttingDown(Peer server) {
    // This loop needs no sleep, even in a simulation, because each INFO request advances the
    // simulated clock.
    while (!server.info("server").containsKey("shutdown_in_milliseconds")) {
      Thread.onSpinWait();
    }
  }
}
