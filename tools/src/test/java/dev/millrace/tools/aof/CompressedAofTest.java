package dev.millrace.tools.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** Tests the command-line tools on an AOF whose first segment is compressed. */
@Timeout(120)
@Tag("server")
class CompressedAofTest {
  private static final String FIRST = new SegmentName(0).compressedFileName();

  @TempDir Path data;
  @TempDir Path other;

  @Test
  @Tag("long")
  void toolsShouldReadAndVerifyCompressedSegments() throws Exception {
    Path file = data.resolve("appendonlydir").resolve(FIRST);
    write(file);

    assertThat(succeeded("aof", "inspect", data).out())
        .contains("compressed segments: 1")
        .containsPattern(FIRST + " +0 +\\d+ +\\d+ +" + Files.size(file) + " ");
    assertThat(succeeded("aof", "verify", data).out()).contains("Intact");
    assertThat(succeeded("aof", "dump", data).out()).contains("Ada");
    assertThat(succeeded("aof", "top", data).out()).contains("\n52 writes");
    List<String> history =
        succeeded("history", data, "user").lines().stream()
            .filter(l -> !l.startsWith("#"))
            .toList();
    assertThat(history).hasSize(2);
    String deletion = history.getLast().strip().split(" ", 2)[0];
    succeeded("restore", data, other.resolve("restored"), "--to-offset", deletion);
    try (LiveServer restored = new LiveServer(other.resolve("restored"))) {
      assertThat(restored.client().get("user")).isEqualTo("Ada");
      assertThat(restored.client().dbSize()).isEqualTo(51);
    }

    byte[] bytes = Files.readAllBytes(file);
    bytes[60] ^= 1;
    Files.write(file, bytes);
    for (CommandLineRun run :
        List.of(
            CommandLineRun.of("aof", "verify", data),
            CommandLineRun.of("aof", "dump", data),
            CommandLineRun.of("aof", "top", data),
            CommandLineRun.of("history", data, "user"),
            CommandLineRun.of("restore", data, other.resolve("not"), "--to-offset", deletion))) {
      assertThat(run.status()).isNotZero();
      assertThat(run.out() + run.err()).contains(FIRST, "zstd frame 0");
    }
  }

  private void write(Path file) throws Exception {
    try (LiveServer server = new LiveServer(data, "--aof-compression", "yes")) {
      Jedis client = server.client();
      client.set("user", "Ada");
      for (int i = 0; i < 50; i++) {
        client.set("key:" + i, ("value " + i).repeat(1500));
      }
      client.del("user");
      client.bgrewriteaof();
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> client.info("replication").contains("log_compressed_segments:1"));
      assertThat(file).exists();
    }
  }

  private static CommandLineRun succeeded(Object... arguments) {
    CommandLineRun run = CommandLineRun.of(arguments);
    assertThat(run.status()).as(run.err() + run.out()).isZero();
    return run;
  }
}
