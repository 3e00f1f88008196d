package dev.millrace.engine.changes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the consumer example from docs/examples while killing both the consumer and the server. */
@Timeout(120)
@Tag("server")
@Tag("long")
class CopyChangesTest {
  private static final String PYTHON = "/usr/bin/python3";
  private static final int WRITES = 3000;

  @TempDir private Path directory;

  private Process consumer(LiveServer server) throws IOException {
    File output = directory.resolve("follower.log").toFile();
    return new ProcessBuilder(
            PYTHON,
            Path.of("../../docs/examples/copy-changes.py").toString(),
            Integer.toString(server.port()),
            directory.resolve("copy.db").toString())
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(output))
        .start();
  }

  /**
   * Queries the SQLite copy for the number of changes, the sum of their values, and whether they
   * are in order.
   */
  private String copied() throws IOException, InterruptedException {
    File output = directory.resolve("copied").toFile();
    String query =
        "import sqlite3,json,sys; c=[json.loads(r[0]) for r in"
            + " sqlite3.connect(sys.argv[1]).execute('SELECT command FROM change ORDER BY id')];"
            + " print(len(c), sum(int(w[2]) for w in c), c == sorted(c, key=lambda w: int(w[2])))";
    new ProcessBuilder(PYTHON, "-c", query, directory.resolve("copy.db").toString())
        .redirectErrorStream(true)
        .redirectOutput(output)
        .start()
        .waitFor();
    return Files.readString(output.toPath()).strip();
  }

  @Test
  void shouldCopyEachChangeExactlyOnceDespiteCrashesOnBothSides() throws Exception {
    try (LiveServer server =
        LiveServer.start("--change-stream-key", "changes", "--appendfsync", "always")) {
      Process consumer = consumer(server);
      try {
        for (int i = 1; i <= WRITES; i++) {
          RespClient client = server.client();
          client.text("SET", "key", i);
          if (i % 1000 == 300) {
            consumer.destroyForcibly().waitFor();
            consumer = consumer(server);
          } else if (i % 1000 == 700) {
            server.kill();
            server.restart();
          }
        }
        String all = WRITES + " " + WRITES * (WRITES + 1L) / 2 + " True";
        await()
            .atMost(Duration.ofSeconds(60))
            .untilAsserted(() -> assertThat(copied()).isEqualTo(all));
      } finally {
        consumer.destroyForcibly().waitFor();
      }
    }
  }
}
