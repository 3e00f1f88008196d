package dev.millrace.engine.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests invalidation when the names of the changed keys would not fit on the server's heap. */
@Timeout(120)
@Tag("server")
class ManyChangedKeysTest {
  /**
   * The length of each key name. The server limits the heap that it uses to buffer the names of
   * changed keys, and two names of this length exceed that limit.
   */
  private static final int KEY_BYTES = (int) (Runtime.getRuntime().maxMemory() / 32) + 1;

  private static final String ALL_KEYS = RespClient.render(Arrays.asList("invalidate", null));

  @TempDir Path directory;

  @Test
  void l7_shouldInvalidateAllKeysWhenTheKeyNamesAreTooLarge() {
    try (InProcessServer server = InProcessServer.start(directory, "--appendonly", "no");
        RespClient broadcast = RespClient.connect(server.port());
        RespClient tracking = RespClient.connect(server.port())) {
      for (RespClient client : List.of(broadcast, tracking)) {
        client.call("HELLO", 3);
      }
      assertThat(broadcast.text("CLIENT", "TRACKING", "ON", "BCAST")).isEqualTo("OK");
      assertThat(tracking.text("CLIENT", "TRACKING", "ON")).isEqualTo("OK");

      server
          .client()
          .text(
              "EVAL",
              "local key = string.rep('k', ARGV[1])"
                  + " for i = 1, 3 do redis.call('SET', key .. i, '') end",
              0,
              KEY_BYTES);
      assertThat(RespClient.render(broadcast.read())).isEqualTo(ALL_KEYS);
      server.client().text("SET", "short", "");
      assertThat(RespClient.render(broadcast.read())).contains("short");

      byte[] one = new byte[KEY_BYTES];
      byte[] other = new byte[KEY_BYTES];
      other[0] = 1;
      tracking.call("GET", one);
      tracking.call("GET", other);
      tracking.send("MSET", one, "", other, "");
      assertThat(tracking.read()).isEqualTo("OK");
      assertThat(RespClient.render(tracking.read())).isEqualTo(ALL_KEYS);
      assertThat(tracking.text("PING")).isEqualTo("PONG");
    }
  }
}
