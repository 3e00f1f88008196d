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

/** Tests that eviction removes no more keys than necessary and that active defrag frees memory. */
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
  void shouldNotEvictExtraKeysWhileLargeValuesAreBeingFreed() {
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

  private long info(String field) {
    return Long.parseLong(client.text("INFO").replaceAll("(?s).*\r\n" + field + ":(\\d+).*", "$1"));
  }

  @Test
  void activeDefragShouldReduceFragmentation() {
    assertThat(client.text("CONFIG", "GET", "activedefrag")).contains("yes");
    client.text("CONFIG", "SET", "activedefrag", "no");
    client.call("EVAL", "for i = 1, 5000 do redis.call('set', i, string.rep('v', 4000)) end", "0");
    client.call("EVAL", "for i = 1, 5000 do if i % 10 > 0 then redis.call('del', i) end end", "0");
    String digest = client.text("DEBUG", "DIGEST");
    long waste = info("allocator_frag_bytes");
    assertThat(waste).isGreaterThan(15_000_000);
    assertThat(info("active_defrag_hits")).isZero();

    client.text("CONFIG", "SET", "activedefrag", "yes");
    await().until(() -> info("active_defrag_hits") > 0 && info("active_defrag_running") == 0);

    assertThat(info("allocator_frag_bytes")).isLessThan(waste / 2);
    assertThat(info("active_defrag_key_hits")).isPositive();
    assertThat(info("current_active_defrag_time")).isZero();
    assertThat(client.text("DEBUG", "DIGEST")).isEqualTo(digest);
    client.text("CONFIG", "RESETSTAT");
    assertThat(info("active_defrag_hits") + info("total_active_defrag_time")).isZero();
  }
}
