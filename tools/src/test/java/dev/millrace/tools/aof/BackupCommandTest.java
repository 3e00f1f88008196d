package dev.millrace.tools.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.util.SafeEncoder;

/** Tests that a backup resumes incrementally and can be used as a data directory. */
@Timeout(60)
@Tag("server")
class BackupCommandTest {
  @TempDir Path data;
  @TempDir Path other;
  @TempDir Path backup;

  private CommandLineRun backUp(LiveServer server) {
    CommandLineRun run =
        CommandLineRun.of("backup", "127.0.0.1:" + server.port(), backup, "--once");
    assertThat(run.status()).as(run.err() + run.out()).isZero();
    return run;
  }

  private static String digest(LiveServer server) {
    Object reply =
        server.client().sendCommand(() -> "DEBUG".getBytes(StandardCharsets.US_ASCII), "DIGEST");
    return SafeEncoder.encode((byte[]) reply);
  }

  private static void write(Jedis client, int from, int to) {
    for (int i = from; i < to; i++) {
      client.set("key:" + i, "v".repeat(i));
      client.select(i % 3);
      client.hset("hash", "field:" + i, "v");
    }
  }

  @Test
  void shouldResumeABackupWithAPartialResync() throws Exception {
    String expected;
    try (LiveServer server = new LiveServer(data, "--enable-debug-command", "yes")) {
      write(server.client(), 0, 1000);
      backUp(server);
      write(server.client(), 1000, 3000);
      backUp(server);
      assertThat(server.client().info("stats")).contains("sync_full:1", "sync_partial_ok:1");
      expected = digest(server);
    }
    try (LiveServer restored = new LiveServer(copyOfBackup(), "--enable-debug-command", "yes")) {
      assertThat(digest(restored)).isEqualTo(expected);
    }
  }

  private Path copyOfBackup() throws Exception {
    Path copy = Files.createDirectory(data.resolve("copy"));
    Process cp = new ProcessBuilder("cp", "-a", backup + "/.", copy.toString()).start();
    assertThat(cp.waitFor()).isZero();
    return copy;
  }

  @Test
  void aServerShouldRefuseToStartInTheBackupItself() throws Exception {
    try (LiveServer server = new LiveServer(data)) {
      write(server.client(), 0, 10);
      backUp(server);
    }

    assertThatThrownBy(() -> new LiveServer(backup).close()).hasStackTraceContaining("is a backup");
    assertThat(backup.resolve("appendonlydir/ledger")).doesNotExist();
  }

  @Test
  void shouldKeepTheOldBackupAfterAFullSync() throws Exception {
    int port;
    try (LiveServer server = new LiveServer(data)) {
      port = server.port();
      write(server.client(), 0, 100);
      backUp(server);
    }
    try (LiveServer server = new LiveServer(other, "--port", "" + port)) {
      server.client().set("other", "1");
      assertThat(backUp(server).out()).contains("cannot be resumed, so a new backup starts");
    }
    assertThat(backup.toFile().list())
        .anyMatch(name -> name.matches("appendonlydir-up-to-\\d+"))
        .contains("appendonlydir");
    try (LiveServer restored = new LiveServer(copyOfBackup())) {
      assertThat(restored.client().get("other")).isEqualTo("1");
    }
  }
}
