package dev.millrace.engine.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that, without an AOF, FLUSHALL removes the keys from the RDB file before it replies. */
@Tag("server")
@Timeout(60)
class DurableFlushTest {
  private static final String KEY = "flushed-key";

  /**
   * The snapshot delay per key. It is so long that a non-empty snapshot cannot finish during the
   * test.
   */
  private static final int DELAY_MICROS = 600_000_000;

  @TempDir Path directory;

  @Test
  void flushallShouldSaveBeforeReplyingEvenInATransactionOrScript() throws IOException {
    try (InProcessServer server = start()) {
      RespClient client = server.client();
      saveKey(client);
      client.text("FLUSHALL", "ASYNC");
      assertThat(file()).doesNotContain(KEY);

      saveKey(client);
      client.text("MULTI");
      client.text("FLUSHALL");
      assertThat(client.wire("EXEC")).isEqualTo("*1\r\n+OK\r\n");
      assertThat(file()).doesNotContain(KEY);

      saveKey(client);
      client.text("EVAL", "for i = 1, 100 do redis.call('FLUSHALL') end return 1", 0);
      assertThat(file()).doesNotContain(KEY);
    }
  }

  @Test
  void flushallShouldNotWaitForARunningSnapshot() throws IOException {
    try (InProcessServer server = start()) {
      RespClient client = server.client();
      for (String snapshot : new String[] {"BGSAVE", "SYNC"}) {
        client.text("CONFIG", "SET", "rdb-key-save-delay", 0);
        saveKey(client);
        client.text("CONFIG", "SET", "rdb-key-save-delay", DELAY_MICROS);
        server.connect().send(snapshot);
        await().until(() -> client.text("INFO").contains("rdb_bgsave_in_progress:1"));

        assertThat(client.text("FLUSHALL")).isEqualTo("OK");
        assertThat(file()).doesNotContain(KEY);
      }
    }
  }

  private InProcessServer start() {
    return InProcessServer.start(
        "--appendonly", "no", "--save", "900 1", "--dir", directory.toString());
  }

  private void saveKey(RespClient client) throws IOException {
    client.text("SET", KEY, "v");
    client.text("SAVE");
    assertThat(file()).contains(KEY);
  }

  private String file() throws IOException {
    return Files.readString(directory.resolve("dump.rdb"), StandardCharsets.ISO_8859_1);
  }
}
