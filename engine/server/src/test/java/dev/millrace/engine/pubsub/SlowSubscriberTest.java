package dev.millrace.engine.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests subscribers that stop reading. Their output buffers must stay bounded, and other clients
 * must be unaffected.
 */
@Timeout(60)
@SuppressWarnings("NullAway") // a null reply fails the test anyway
@Tag("server")
class SlowSubscriberTest {
  private static final byte[] MESSAGE = new byte[100_000];

  @TempDir Path directory;

  @Test
  void l7_shouldDisconnectASubscriberAtTheHardLimit() {
    try (InProcessServer server =
            InProcessServer.start(
                directory, "--appendonly", "no", "--client-output-buffer-limit", "pubsub 1mb 0 0");
        RespClient slow = RespClient.connect(server.port());
        RespClient good = RespClient.connect(server.port())) {
      slow.call("SUBSCRIBE", "news");
      good.call("SUBSCRIBE", "news");
      long receivers = 2;
      // The kernel socket buffers absorb a few megabytes before the output buffer starts to grow.
      for (int i = 0; i < 1000 && receivers == 2; i++) {
        receivers = (Long) server.client().call("PUBLISH", "news", MESSAGE);
        assertThat(good.readWire()).contains("message");
      }
      while (receivers == 2) {
        receivers = (Long) server.client().call("PUBLISH", "news", "x");
      }

      assertThat(receivers).isEqualTo(1);
      assertThat(server.client().text("CLIENT", "LIST", "TYPE", "pubsub").trim().split("\n"))
          .hasSize(1);
    }
  }

  @Test
  void l7_shouldDisconnectASubscriberThatStaysOverTheSoftLimit() {
    try (InProcessServer server =
            InProcessServer.start(
                directory,
                "--appendonly",
                "no",
                "--client-output-buffer-limit",
                "pubsub 0 100kb 1");
        RespClient slow = RespClient.connect(server.port())) {
      slow.call("SUBSCRIBE", "news");
      for (int i = 0; i < 200; i++) {
        server.client().call("PUBLISH", "news", MESSAGE);
      }
      while ((Long) server.client().call("PUBLISH", "news", "x") > 0) {
        Thread.onSpinWait();
      }

      assertThat(server.client().text("PUBSUB", "NUMSUB", "news")).isEqualTo("[news, 0]");
    }
  }

  @Test
  @Tag("long")
  void l7_shouldDisconnectAnUnauthenticatedClientThatNeverReads() {
    byte[] requests = "SET x 5\r\n".repeat(1000).getBytes(StandardCharsets.US_ASCII);
    try (InProcessServer server =
            InProcessServer.start(directory, "--appendonly", "no", "--requirepass", "secret");
        RespClient unauthenticated = RespClient.connect(server.port())) {
      assertThatThrownBy(
              () -> {
                while (true) {
                  unauthenticated.sendRaw(requests);
                }
              })
          .isInstanceOf(UncheckedIOException.class);
    }
  }

  @Test
  void l7_shouldQueueSmallMessagesWithLittleMemoryOverhead() {
    try (InProcessServer server = InProcessServer.start(directory, "--appendonly", "no");
        RespClient slow = RespClient.connect(server.port())) {
      slow.call("SUBSCRIBE", "news");
      while (outputMemory(server) < 4 << 20) {
        server.client().call("PUBLISH", "news", MESSAGE);
      }
      long before = outputMemory(server);
      for (int i = 0; i < 5000; i++) {
        server.client().call("PUBLISH", "news", "a small message");
      }

      assertThat(outputMemory(server) - before).isBetween(1L, 2L << 20);
      assertThat(server.client().text("PUBSUB", "NUMSUB", "news")).isEqualTo("[news, 1]");
    }
  }

  private static long outputMemory(InProcessServer server) {
    String line = server.client().text("CLIENT", "LIST", "TYPE", "pubsub");
    return Long.parseLong(line.replaceAll("(?s).* omem=(\\d+).*", "$1"));
  }
}
