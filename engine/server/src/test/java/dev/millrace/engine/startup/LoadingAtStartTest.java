package dev.millrace.engine.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.server.Server;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the replies to clients while the server loads its dataset at startup. */
@Tag("server")
class LoadingAtStartTest {
  private static final int KEYS = 200;
  private static final String[] SLOWLY = {"--key-load-delay", "10000"};

  @TempDir Path directory;

  @Test
  void shouldReplyLoadingUntilTheRdbFileIsLoaded() throws Exception {
    fill("--appendonly", "no");
    assertRepliesLoading("--appendonly", "no");
  }

  @Test
  void shouldReplyLoadingUntilTheAofIsReplayed() throws Exception {
    fill("--appendonly", "yes");
    assertRepliesLoading("--appendonly", "yes");
  }

  @Test
  void aReplicaShowsItsRoleAndALinkThatIsDownFromItsFirstReply() throws Exception {
    fill("--appendonly", "yes");
    int absent = ServerProcess.freePort();
    Starting starting = new Starting("--appendonly", "yes", "--replicaof", "127.0.0.1 " + absent);
    try (RespClient client = starting.client()) {
      assertThat(client.text("INFO"))
          .contains("\nloading:1\r", "\nrole:slave\r", "\nmaster_port:" + absent + "\r")
          .contains("\nmaster_link_status:down\r", "\nmaster_link_down_since_seconds:-1\r")
          .contains("\nslave_priority:0\r", "\nreplica_priority_after_sync:0\r")
          .contains("\nlog_covers_replicas:");
      assertThat(client.text("ROLE")).contains("slave", "127.0.0.1", "connect");
      assertThat(client.text("HELLO")).contains("replica");
      assertThat(client.wire("SET", "key:1", "x")).startsWith("-READONLY");
      assertThat(client.wire("REPLICAOF", "NO", "ONE")).startsWith("-LOADING");
      assertThat(client.wire("GET", "key:1")).startsWith("-LOADING");
      client.text("CONFIG", "SET", "replica-serve-stale-data", "no");
      assertThat(client.wire("GET", "key:1")).startsWith("-MASTERDOWN");

      client.text("CONFIG", "SET", "replica-serve-stale-data", "yes", "key-load-delay", "0");
      starting.started.get(10, TimeUnit.SECONDS);
      assertThat(client.text("INFO"))
          .contains("\nrole:slave\r", "\nreplica_priority_after_sync:100\r");
      assertThat(client.text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
      assertThat(client.text("INFO")).contains("\nrole:master\r");
    } finally {
      assertThat(starting.server.stop().isClean()).isTrue();
    }
  }

  @Test
  void shouldNotModifyFilesWhenShutDownWhileLoading() throws Exception {
    for (String appendonly : List.of("no", "yes")) {
      fill("--appendonly", appendonly);
      Starting starting = new Starting("--appendonly", appendonly, "--save", "1 1");
      try (RespClient client = starting.client()) {
        assertThat(client.wire("GET", "key:1")).startsWith("-LOADING");
        client.send("SHUTDOWN", "SAVE");
      } finally {
        assertThat(starting.server.stop().isClean()).isTrue();
      }
      starting.started.get(10, TimeUnit.SECONDS);

      try (InProcessServer again =
          InProcessServer.start(directory, "--appendonly", appendonly, "--save", "")) {
        assertThat(again.client().text("DBSIZE")).isEqualTo(Integer.toString(KEYS));
      }
    }
  }

  @Test
  void shouldReportACorruptRdbFileWithoutModifyingIt() throws Exception {
    fill("--appendonly", "no");
    Path file = directory.resolve("dump.rdb");
    byte[] damaged = Files.readAllBytes(file);
    damaged[damaged.length - 1] ^= 1;
    Files.write(file, damaged);

    assertThatThrownBy(
            () -> InProcessServer.start(directory, "--appendonly", "no", "--save", "1 1"))
        .hasMessageContaining("dump.rdb")
        .hasMessageContaining("checksum");
    assertThat(Files.readAllBytes(file)).isEqualTo(damaged);
  }

  private void fill(String... persistence) {
    List<String> arguments = new ArrayList<>(List.of(persistence));
    arguments.addAll(List.of("--save", ""));
    try (InProcessServer server =
        InProcessServer.start(directory, arguments.toArray(String[]::new))) {
      for (int i = 0; i < KEYS; i++) {
        server.client().call("SET", "key:" + i, "value:" + i);
      }
      if (List.of(persistence).contains("no")) {
        server.client().call("SAVE");
      }
    }
  }

  private void assertRepliesLoading(String... persistence) throws Exception {
    Starting starting = new Starting(persistence);
    try (RespClient client = starting.client()) {
      for (String command : List.of("GET key:1", "SET key:1 x", "PING", "DBSIZE", "SAVE", "SYNC")) {
        assertThat(client.wire((Object[]) command.split(" ")))
            .as(command)
            .isEqualTo("-LOADING Redis is loading the dataset in memory\r\n");
      }
      assertThat(client.wire("DEBUG", "RELOAD", "NOSAVE")).contains("is being loaded");
      assertThat(client.text("CONFIG", "SET", "maxmemory", "1")).isEqualTo("OK");
      // While the server is loading, CONFIG SET may change maxmemory but not appendonly. A command
      // that sets both is rejected as a whole.
      assertThat(client.wire("CONFIG", "SET", "maxmemory", "2", "appendonly", "no"))
          .startsWith("-LOADING");
      assertThat(client.text("CONFIG", "GET", "maxmemory")).contains("1");
      assertThat(client.text("SELECT", "3")).isEqualTo("OK");
      assertThat(client.text("CLIENT", "PAUSE", "1")).isEqualTo("OK");
      assertThat(client.text("CLIENT", "UNPAUSE")).isEqualTo("OK");
      assertThat(client.text("INFO", "persistence"))
          .contains("\r\nloading:1\r\n", "\r\nloading_total_bytes:");
      assertThat(client.text("CONFIG", "SET", "maxmemory", "0", "key-load-delay", "0"))
          .isEqualTo("OK");

      starting.started.get(10, TimeUnit.SECONDS);
      assertThat(client.text("INFO", "persistence")).contains("\r\nloading:0\r\n");
      assertThat(client.text("SELECT", "0")).isEqualTo("OK");
      assertThat(client.text("DBSIZE")).isEqualTo(Integer.toString(KEYS));
      assertThat(client.text("GET", "key:199")).isEqualTo("value:199");
    } finally {
      assertThat(starting.server.stop().isClean()).isTrue();
    }
  }

  /** A server that loads its dataset slowly. */
  private final class Starting {
    final Server server;
    final CompletableFuture<Void> started;
    private final int port = ServerProcess.freePort();

    Starting(String... arguments) throws Exception {
      List<String> all = new ArrayList<>(List.of("--save", ""));
      all.addAll(List.of(SLOWLY));
      all.addAll(List.of(arguments));
      server = InProcessServer.prepare(directory, port, () -> {}, all.toArray(String[]::new));
      started =
          CompletableFuture.runAsync(() -> {
            try {
              server.start();
            } catch (java.io.IOException e) {
              throw new java.io.UncheckedIOException(e);
            }
          });
    }

    RespClient client() throws InterruptedException {
      while (true) {
        try {
          return RespClient.connect(port);
        } catch (RuntimeException e) {
          assertThat(started).isNotDone();
          Thread.sleep(5);
        }
      }
    }
  }

  @Test
  void aStartShouldListEveryInvalidRenameAndUser() {
    String options = "--rename-command nix a --rename-command nada b --user ann bad --user bob bad";

    assertThatThrownBy(() -> InProcessServer.start(options.split(" ", -1)).close())
        .rootCause()
        .hasMessageContainingAll("nix", "nada", "'ann'", "'bob'");
  }
}
