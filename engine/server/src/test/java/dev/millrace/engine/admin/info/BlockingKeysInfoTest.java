package dev.millrace.engine.admin.info;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the {@code INFO clients} fields that count the keys on which clients are blocked. */
@Tag("server")
@Timeout(60)
class BlockingKeysInfoTest {
  @Test
  void totalBlockingKeysOnNokeyShouldCountXreadgroupButNotBlpop() {
    try (InProcessServer server = InProcessServer.start("--redis-version", "8.8");
        RespClient writer = server.client();
        RespClient popper = server.connect();
        RespClient consumer = server.connect()) {
      popper.sendRaw("BLPOP k 0\r\n".getBytes(UTF_8));
      await().until(() -> server.infoNumber("clients", "blocked_clients") == 1);
      writer.text("XGROUP", "CREATE", "k", "g", "$", "MKSTREAM");
      consumer.sendRaw("XREADGROUP GROUP g c BLOCK 0 STREAMS k >\r\n".getBytes(UTF_8));
      await().until(() -> server.infoNumber("clients", "total_blocking_keys_on_nokey") == 1);

      writer.text("XADD", "k", "*", "f", "v");

      assertThat(server.info("clients"))
          .containsEntry("total_blocking_keys", "1")
          .containsEntry("total_blocking_keys_on_nokey", "0");
    }
  }
}
