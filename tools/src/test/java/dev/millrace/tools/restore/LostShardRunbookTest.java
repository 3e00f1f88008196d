package dev.millrace.tools.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.backup.RunningBackup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs "Rebuild a lost shard" in docs/reference/cluster.md, with this test's addresses. */
@Tag("server")
@Tag("long")
@Timeout(300)
class LostShardRunbookTest {
  private static final int KEYS = 300;

  @TempDir Path root;

  private final List<LiveServer> nodes = new ArrayList<>();

  @AfterEach
  void stop() throws IOException {
    for (LiveServer node : nodes) {
      node.close();
    }
  }

  private String start(Path directory, List<String> directives) throws Exception {
    List<String> all = new ArrayList<>(directives);
    all.addAll(
        List.of(
            "--cluster-port",
            "" + ServerProcess.freePort(),
            "--cluster-node-timeout",
            "3000",
            "--repl-diskless-sync-delay",
            "0"));
    nodes.add(new LiveServer(Files.createDirectories(directory), all.toArray(String[]::new)));
    return "127.0.0.1:" + nodes.getLast().port();
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await().pollInSameThread().atMost(Duration.ofSeconds(60)).until(condition);
  }

  private void awaitHealthy() {
    until(() ->
        nodes.stream().allMatch(node -> node.client().clusterInfo().contains("cluster_state:ok")));
  }

  private static void shell(String command) throws Exception {
    Process process = new ProcessBuilder("sh", "-c", command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s: %s", command, output).isZero();
  }

  @Test
  void theRunbookShouldRestoreEveryKey() throws Exception {
    List<String> addresses = new ArrayList<>();
    for (String name : List.of("a", "b", "c")) {
      addresses.add(start(root.resolve(name), List.of("--cluster-enabled", "yes")));
    }
    shell("redis-cli --cluster-yes --cluster create " + String.join(" ", addresses));
    awaitHealthy();
    int first = nodes.getFirst().port();
    shell("seq " + KEYS + " | sed 's/.*/SET k& v/' | redis-cli -c -h 127.0.0.1 -p " + first);
    Path backup = root.resolve("backup");
    try (RunningBackup running = new RunningBackup(first, backup)) {
      running.awaitCaughtUp();
      String id = nodes.getLast().client().clusterMyId();
      nodes.removeLast().close();
      until(() -> nodes.getFirst().client().clusterInfo().contains("cluster_state:fail"));

      String printed = "";
      for (String line : runbook()) {
        String command =
            line.replace("/backup", backup.toString())
                .replace("/data", root + "/data")
                .replace("$ID", id)
                .replace("3f2a9c1e", id.substring(0, 8))
                .replace("10.0.0.1:6379", addresses.getFirst())
                .replace("-h 10.0.0.9", "-h 127.0.0.1 -p " + nodes.getLast().port())
                .replace(
                    "10.0.0.1 6379",
                    "127.0.0.1 "
                        + first
                        + " "
                        + nodes.getFirst().client().configGet("cluster-port").get("cluster-port"));
        List<String> words = List.of(command.split(" "));
        if (command.startsWith("./millrace server")) {
          assertThat(printed).contains(command);
          start(root.resolve("data"), words.subList(2, words.size()));
        } else if (command.startsWith("./millrace")) {
          if (words.contains("settle")) {
            awaitHealthy();
            until(() ->
                CommandLineRun.of("backup", "status", backup)
                    .out()
                    .contains("error   shard-" + id.substring(0, 8)));
          }
          CommandLineRun run = CommandLineRun.of(words.subList(1, words.size()).toArray());
          assertThat(run.status()).as("%s: %s", command, run).isZero();
          printed = run.out();
        } else {
          shell(command);
        }
      }

      assertThat(nodes.stream().mapToLong(node -> node.client().dbSize()).sum()).isEqualTo(KEYS);
      until(() -> ShardList.read(backup).size() == 4);
      until(() -> CommandLineRun.of("backup", "status", backup).status() == 0);
      CommandLineRun restore = CommandLineRun.of("restore", backup, "--dry-run");
      assertThat(restore.err()).isEmpty();
      assertThat(restore.lines()).filteredOn(line -> line.startsWith("db 0")).hasSize(KEYS);
    }
  }

  private static List<String> runbook() throws IOException {
    String page = Files.readString(Path.of("../docs/reference/cluster.md"));
    return page.substring(page.indexOf("### Rebuild a lost shard"))
        .split("```")[1]
        .strip()
        .lines()
        .toList();
  }
}
