package dev.millrace.tools.backup;

import static dev.millrace.tools.backup.ManualPages.page;
import static dev.millrace.tools.backup.ManualPages.words;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the reference's backup.md, restore.md and buckets.md, in order, with this
 * test's directories and server.
 */
@Timeout(120)
@Tag("server")
class BackupPageTest {
  @TempDir Path root;

  @Test
  void everyDocumentedCommandForLocalBackupsShouldSucceed() throws Exception {
    Path data = Files.createDirectory(root.resolve("data"));
    List<String> commands = commands().filter(line -> !line.contains("s3://")).toList();
    Map<String, String> replacements =
        new HashMap<>(
            Map.of(
                "/backup",
                root + "/backup",
                "/restored",
                root + "/restored",
                "/data",
                data.toString()));
    try (LiveServer server = new LiveServer(data)) {
      replacements.put("10.0.0.1:6379", "127.0.0.1:" + server.port());
      server.client().hset("user:7", "name", "Ada");
      run(commands.getFirst(), replacements);
      long second = System.currentTimeMillis() / 1000;
      Awaitility.await().until(() -> System.currentTimeMillis() / 1000 > second);
      replacements.put("2026-01-31 18:31:00", Moment.of(second * 1000));
      replacements.put(
          "481599871",
          server
              .client()
              .info("replication")
              .replaceAll("(?s).*master_repl_offset:(\\d+).*", "$1"));
      server.client().del("user:7");
      List<String> continuous = words(commands.get(1), replacements);
      try (RunningBackup backup =
          new RunningBackup(
              server.port(),
              Path.of(continuous.get(2)),
              continuous.subList(3, continuous.size()).toArray())) {
        backup.awaitCaughtUp();
        commands.subList(2, commands.size() - 1).forEach(command -> run(command, replacements));
      }
      assertThat(server.client().hget("user:7", "name")).isEqualTo("Ada");
      assertThat(server.client().hget("user:7:old", "name")).isEqualTo("Ada");
    }
    run(commands.getLast(), replacements);
    for (Path directory : List.of(data, root.resolve("restored"))) {
      try (LiveServer past = new LiveServer(directory)) {
        assertThat(past.client().keys("*")).containsExactly("user:7");
      }
    }
  }

  @Test
  @Tag("long")
  void shouldRunEveryCommandOnABucket() throws Exception {
    try (LiveServer server = new LiveServer(Files.createDirectory(root.resolve("data")));
        FakeS3 s3 = new FakeS3(new MemoryStore())) {
      Map<String, String> replacements =
          Map.of(
              "/backup", root + "/backup",
              "/replica", root + "/replica",
              "10.0.0.1:6379", "127.0.0.1:" + server.port());
      run(commands().findFirst().orElseThrow(), replacements);
      commands()
          .filter(line -> line.contains("s3://"))
          .map(line -> line.replace("--keep-for", "--once --keep-for"))
          .forEach(line -> run(line + " " + String.join(" ", s3.options()), replacements));
      assertThat(root.resolve("replica/appendonlydir")).isNotEmptyDirectory();
    }
  }

  private static Stream<String> commands() throws IOException {
    return (page("reference/backup") + page("reference/restore") + page("reference/buckets"))
        .lines()
        .filter(line -> line.startsWith("./millrace "));
  }

  private static void run(String command, Map<String, String> replacements) {
    CommandLineRun run = CommandLineRun.of(words(command, replacements).toArray());
    assertThat(run.status()).as("%s: %s%s", command, run.out(), run.err()).isZero();
  }
}
