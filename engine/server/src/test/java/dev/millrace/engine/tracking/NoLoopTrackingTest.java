package dev.millrace.engine.tracking;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests CLIENT TRACKING with BCAST and NOLOOP, when two clients write the same key in one executor
 * loop iteration.
 */
@Tag("server")
@Timeout(60)
class NoLoopTrackingTest {
  @Test
  void aNoloopClientShouldStillGetInvalidationsCausedByOtherClients() {
    try (InProcessServer server = InProcessServer.start();
        RespClient writer = server.client();
        RespClient popper = server.connect()) {
      popper.sendRaw("BLPOP k 0\r\n".getBytes(UTF_8));
      await().until(() -> server.infoNumber("clients", "blocked_clients") == 1);
      writer.call("HELLO", 3);
      writer.text("CLIENT", "TRACKING", "ON", "BCAST", "NOLOOP");

      writer.text("RPUSH", "k", "a", "b");

      assertThat(writer.wire("PING")).contains("invalidate");
    }
  }
}
