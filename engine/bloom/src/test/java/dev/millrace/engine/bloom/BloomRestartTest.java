package dev.millrace.engine.bloom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.compatibility.LaterWrites;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a restart recovers a Bloom filter, both from AOF commands and from a base snapshot.
 */
@Timeout(60)
@Tag("server")
class BloomRestartTest {
  private static final int ITEMS = 3_000;

  @TempDir Path directory;

  @Test
  void l5_randomWritesShouldSurviveReplicationAndRestart() throws InterruptedException {
    new LaterWrites(20_261_225).run(2, false);
  }

  @Test
  void shouldIncludeFiltersInTheDatasetDigest() {
    try (InProcessServer server = InProcessServer.start(directory)) {
      RespClient client = server.client();
      client.call("BF.ADD", "f", "x");
      String withFilter = server.digest();
      assertThat(client.wire("MILLRACE", "DIGEST")).contains(withFilter);
      client.call("BF.ADD", "f", "y");
      assertThat(server.digest()).isNotEqualTo(withFilter);
    }
  }

  @Test
  @Tag("long")
  @Timeout(300)
  void debugShouldRefuseTheDigestOfAValueAboveTwoGibibytes() {
    try (InProcessServer server =
        InProcessServer.start(directory, "--appendonly", "no", "--save", "")) {
      RespClient client = server.client();
      client.text("BF.RESERVE", "f", "0.01", 1_700_000_000);
      assertThat(client.wire("DEBUG", "DIGEST-VALUE", "absent", "f"))
          .startsWith("-ERR a value above 2 GiB");
      assertThat(client.text("PING")).isEqualTo("PONG");
    }
  }

  @Test
  void shouldRecoverAFilterFromTheAofAndASnapshot() {
    String digest;
    try (InProcessServer server = InProcessServer.start(directory)) {
      RespClient client = server.client();
      assertThat(client.text("BF.RESERVE", "f", "0.001", "100")).isEqualTo("OK");
      for (int i = 0; i < ITEMS; i++) {
        client.call("BF.ADD", "f", "item:" + i);
      }
      client.call("EXPIRE", "f", "10000");
      digest = client.wire("DUMP", "f");
    }
    try (InProcessServer server = InProcessServer.start(directory)) {
      RespClient client = server.client();
      assertThat(client.wire("DUMP", "f")).isEqualTo(digest);
      assertThat(client.text("DEBUG", "RELOAD")).isEqualTo("OK");
      assertThat(client.wire("DUMP", "f")).isEqualTo(digest);
      assertThat((Long) client.call("TTL", "f")).isBetween(9_000L, 10_000L);
      client.call("BF.ADD", "f", "one more");
      digest = client.wire("DUMP", "f");
    }
    try (InProcessServer server = InProcessServer.start(directory)) {
      RespClient client = server.client();
      assertThat(client.wire("DUMP", "f")).isEqualTo(digest);
      for (int i = 0; i < ITEMS; i++) {
        assertThat(client.call("BF.EXISTS", "f", "item:" + i)).isEqualTo(1L);
      }
    }
  }
}
