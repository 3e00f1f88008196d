package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.process.SlowLink;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs every block of docs/standby.md in order, with this test's addresses and a slow link. */
@Tag("server")
@Tag("long")
@Timeout(400)
class StandbyPageTest {
  private static final int LINK_BYTES_PER_SECOND = 200_000;
  private static final int KEYS = 2000;

  @TempDir Path root;

  private final List<AutoCloseable> running = new ArrayList<>();
  private final Deque<String> blocks = new ArrayDeque<>();
  private final Node master = new Node("10.0.0.1");
  private final Node local = new Node("10.0.0.2");
  private final Node standby = new Node("10.1.0.1");
  private final Node below = new Node("10.1.0.2");
  private final List<Node> sentinels =
      List.of(new Node("10.0.0.1"), new Node("10.0.0.2"), new Node("10.0.0.3"));
  private final SlowLink toMaster = SlowLink.to(master.port, LINK_BYTES_PER_SECOND);
  private final SlowLink toStandby = SlowLink.to(standby.port, LINK_BYTES_PER_SECOND);

  /** A process, and the address that the page gives it. */
  private final class Node {
    final String address;
    final int port = ServerProcess.freePort();
    private final List<ServerProcess> runs = new ArrayList<>();

    Node(String address) {
      this.address = address;
    }

    Path home() {
      return root.resolve(Integer.toString(port));
    }

    void install(String directives) throws Exception {
      String common = "bind 127.0.0.1\nport %d\ndir %s\n".formatted(port, home());
      Files.writeString(Files.createDirectory(home()).resolve("conf"), common + directives);
      start();
    }

    void start() throws Exception {
      List<String> command = new ArrayList<>(LiveServer.program());
      command.add(home().resolve("conf").toString());
      command.addAll(
          sentinels.contains(this)
              ? List.of("--sentinel")
              : List.of("--repl-backlog-size", "64kb", "--enable-debug-command", "yes"));
      runs.add(
          new ServerProcess(address, port, new ProcessBuilder(command), home().resolve("log")));
      running.add(runs.getLast());
      runs.getLast().awaitReady();
    }

    void kill() {
      runs.getLast().close();
    }

    String ask(Object... command) {
      try (RespClient client = RespClient.connect(port)) {
        return client.text(command);
      }
    }

    void write(String prefix) {
      try (RespClient client = RespClient.connect(port)) {
        for (int i = 0; i < KEYS; i++) {
          assertThat(client.text("SET", prefix + i, "value ".repeat(100))).isEqualTo("OK");
        }
      }
    }

    void awaitDataOf(Node other) {
      eventually(() -> assertThat(ask("DEBUG", "DIGEST")).isEqualTo(other.ask("DEBUG", "DIGEST")));
    }
  }

  @AfterEach
  void stop() throws Exception {
    running.addAll(List.of(toMaster, toStandby));
    for (AutoCloseable each : running) {
      each.close();
    }
  }

  @Test
  void thePageLosesOnlyTheWritesThatItShowsAndNeedsNoSecondFullSync() throws Exception {
    Pattern.compile("(?s)```(?:sh)?\n(.*?)```")
        .matcher(Files.readString(Path.of("../docs/standby.md")))
        .results()
        .forEach(block -> blocks.add(block.group(1)));
    setUp();
    promote();
    rejoin();
    failBack();

    assertThat(blocks).isEmpty();
    assertThat(master.ask("DBSIZE")).isEqualTo(Integer.toString(5 * KEYS));
    for (Node node : List.of(master, local, standby, below)) {
      node.awaitDataOf(master);
      assertThat(node.ask("INFO", "stats")).contains("sync_full:0\r");
    }
  }

  private void setUp() throws Exception {
    master.install("");
    local.install("replicaof 127.0.0.1 " + master.port);
    master.write("first:");
    assertThat(runNext()).contains("log_peak_write_bytes");
    standby.install(blocks.remove().replace("10.0.0.1 6379", "127.0.0.1 " + toMaster.port()));
    below.install(blocks.remove().replace("10.1.0.1 6379", "127.0.0.1 " + standby.port));
    repeatNext("master_link_status:up", "master_link_compression:zstd");
    for (Node sentinel : sentinels) {
      sentinel.install("sentinel monitor main 127.0.0.1 " + master.port + " 2");
    }

    below.awaitDataOf(master);
    toMaster.failAfter(0);
    master.write("while the link is down:");
    toMaster.heal();
    below.awaitDataOf(master);
    assertThat(master.ask("INFO", "stats")).contains("sync_full:2\r");
    for (Node sentinel : sentinels) {
      eventually(() ->
          assertThat(Files.readString(sentinel.home().resolve("conf")))
              .contains("known-replica main 127.0.0.1 " + standby.port));
    }
  }

  private void promote() throws Exception {
    toMaster.failAfter(0);
    master.ask("SET", "lacked", "by the standby");
    sentinels.forEach(Node::kill);
    master.kill();
    local.kill();

    runNext();
    standby.write("promoted:");
    standby.kill();
    standby.start();
    standby.write("restarted:");
  }

  private void rejoin() throws Exception {
    toMaster.heal();
    master.start();
    local.start();
    for (Node sentinel : sentinels) {
      sentinel.start();
    }
    eventually(() -> assertThat(standby.ask("INFO")).contains("two_masters:1"));
    eventually(() -> assertThat(sentinels.getFirst().ask("INFO")).contains("two_masters:1"));

    assertThat(runNext()).contains(Integer.toString(master.port));
    runNext();
    repeatNext("master_link_status:up", "master_catch_up_seconds:0");
    local.awaitDataOf(standby);
    assertThat(master.ask("INFO")).contains("master_link_compression:zstd");
    assertThat(runNext()).contains("lacked", "by the standby").doesNotContain("first:");
  }

  private void failBack() {
    runNext();
    repeatNext("role:slave", "master_link_status:up");
    runNext();
    master.write("back:");
    for (Node sentinel : sentinels) {
      eventually(() ->
          assertThat(sentinel.ask("SENTINEL", "MASTER", "main"))
              .contains("port, " + master.port, "num-slaves, 2", "num-other-sentinels, 2"));
    }
    assertThat(standby.ask("INFO")).contains("master_link_compression:zstd");
    assertThat(local.ask("INFO")).doesNotContain("master_link_compression");
  }

  private String runNext() {
    return run(blocks.remove());
  }

  private void repeatNext(String... expected) {
    String block = blocks.remove();
    await()
        .atMost(Duration.ofSeconds(60))
        .ignoreException(IllegalStateException.class)
        .untilAsserted(() -> assertThat(run(block)).contains(expected));
  }

  private String run(String block) {
    String script =
        block
            .replace("REPLICAOF 10.1.0.1 6379", "REPLICAOF 127.0.0.1 " + toStandby.port())
            .replace("10.0.0.1 6379", "127.0.0.1 " + master.port)
            .replace("-h $sentinel -p 26379", "-h 127.0.0.1 -p $sentinel")
            .replace(
                "10.0.0.1 10.0.0.2 10.0.0.3",
                sentinels.stream().map(one -> "" + one.port).collect(Collectors.joining(" ")))
            .replace("-h 10.0.0.1 -p 26379", "-h 127.0.0.1 -p " + sentinels.getFirst().port)
            .replace("-h 10.0.0.1", "-h 127.0.0.1 -p " + master.port)
            .replace("-h 10.1.0.1", "-h 127.0.0.1 -p " + standby.port)
            .replace("/var/lib/millrace", master.home().toString())
            .replace("redis-cli", "redis-cli -e");
    assertThat(script)
        .as("an address of the page is left")
        .doesNotContainPattern("\\b10\\.\\d\\.0\\.");
    String millrace = "'" + String.join("' '", LiveServer.program(Millrace.class)) + "'";
    return Program.run(root, "sh", "-ec", script.replace("./millrace", millrace)).outputOfSuccess();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(assertion);
  }
}
