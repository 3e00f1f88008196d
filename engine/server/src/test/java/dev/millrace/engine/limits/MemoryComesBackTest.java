package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What must go to keep the dataset within its limit goes, and no other key with it. */
@Timeout(60)
@Tag("server")
class MemoryComesBackTest {
  @TempDir Path directory;
  private InProcessServer server;
  private RespClient client;

  @BeforeEach
  void start() {
    server = InProcessServer.start(directory, "--appendonly", "no");
    client = server.client();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private long usedMemory() {
    String info = client.text("INFO", "memory");
    return Long.parseLong(info.replaceAll("(?s).*\r\nused_memory:(\\d+).*", "$1"));
  }

  private void limitTo(long bytes) {
    client.text("CONFIG", "SET", "maxmemory-policy", "allkeys-random");
    client.text("CONFIG", "SET", "maxmemory", Long.toString(bytes));
  }

  @Test
  void shouldEvictNoMoreThanItMustWhereValuesTakeLongToFree() {
    for (int key = 0; key < 20; key++) {
      List<Object> hash = new ArrayList<>(List.of("HSET", "hash:" + key));
      for (int field = 0; field < 300; field++) {
        hash.add("field:" + field);
        hash.add("v".repeat(1000));
      }
      client.call(hash.toArray());
    }
    long limit = usedMemory() - 100_000;
    limitTo(limit);
    await().until(() -> usedMemory() <= limit);
    assertThat((Long) client.call("DBSIZE")).isBetween(17L, 19L);
  }
}
