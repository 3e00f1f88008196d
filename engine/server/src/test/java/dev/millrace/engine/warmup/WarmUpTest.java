package dev.millrace.engine.warmup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("server")
class WarmUpTest {
  @Test
  void warmUpRequestsCauseNoErrors() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    try (LiveServer server = LiveServer.start();
        WarmUpClients clients =
            new WarmUpClients(() -> connect(server), new Requests(random), random);
        Dialogues dialogues = new Dialogues(() -> connect(server), new Templates(random))) {
      clients.connect();
      clients.loadScripts();
      dialogues.runRare();
      for (int round = 0; round < 200; round++) {
        clients.sendAlone();
        dialogues.runNext();
        clients.sendConcurrently();
        clients.sendPipelines(100);
      }

      assertThat(server.infoNumber("stats", "total_commands_processed")).isGreaterThan(2000);
      assertThat(server.infoNumber("stats", "total_error_replies")).isZero();
    }
  }

  @Test
  void aRefusedCommandShouldEndItsDialogueWithoutLeavingAClientWaiting() throws IOException {
    try (LiveServer server = LiveServer.start("--maxmemory", "1");
        Dialogues dialogues =
            new Dialogues(() -> connect(server), new Templates(new SplittableRandom(1)))) {
      for (int round = 0; round < 30; round++) {
        dialogues.runNext();
      }

      assertThat(server.client().text("INFO", "errorstats")).contains("errorstat_OOM");
      await().until(() -> server.infoNumber("clients", "blocked_clients") == 0);
    }
  }

  private static Socket connect(LiveServer server) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(30_000);
    return socket;
  }

  @Test
  @Tag("long")
  @Timeout(1500)
  void warmingUpAReplicaHasNoSideEffects() throws IOException {
    try (LiveServer master =
            LiveServer.start(
                "--repl-ping-replica-period", "3600", "--repl-timeout", "7200", "--warm-up", "no");
        LiveServer replica = LiveServer.start("--repl-timeout", "7200")) {
      master.client().text("SET", "k", "v");
      replica.client().text("REPLICAOF", "127.0.0.1", master.port());
      await().until(() -> replica.client().text("INFO", "replication").contains("link_status:up"));
      long connections = replica.infoNumber("stats", "total_connections_received");

      await()
          .atMost(Duration.ofMinutes(8))
          .until(() -> replica.log().contains("warmed up for a promotion"));

      await()
          .atMost(Duration.ofMinutes(15))
          .until(() -> replica.client().text("INFO", "server").contains("warm_up_state:done"));

      assertThat(replica.client().text("INFO", "keyspace")).contains("keys=1,");
      assertThat(replica.client().text("INFO", "commandstats")).doesNotContain("cmdstat_get");
      assertThat(replica.infoNumber("stats", "total_connections_received")).isEqualTo(connections);
      assertThat(replica.infoNumber("replication", "master_repl_offset"))
          .isEqualTo(master.infoNumber("replication", "master_repl_offset"));
      assertThat(replica.log())
          .containsOnlyOnce("Ready to accept")
          .containsOnlyOnce("The write path is warmed up\n")
          .doesNotContain("/proc/self", "127.0.0.1:1 ", "in memory only");
      await()
          .untilAsserted(() ->
              assertThat(threadsOf(replica))
                  .containsOnlyOnce("executor", "io-1", "journal")
                  .noneMatch(name -> name.startsWith("warm-up")));
      assertThat(master.client().text("INFO", "server")).contains("warm_up_state:off");
    }
  }

  private static List<String> threadsOf(LiveServer server) throws IOException {
    List<String> names = new ArrayList<>();
    try (Stream<Path> tasks = Files.list(Path.of("/proc/" + server.processId() + "/task"))) {
      for (Path task : tasks.toList()) {
        try {
          names.add(Files.readString(task.resolve("comm")).strip());
        } catch (IOException e) {
          assertThat(task).as("a thread that has ended").doesNotExist();
        }
      }
    }
    return names;
  }
}
