package dev.millrace.engine.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
  void aMessageToItsOwnPublisherShouldCountOnce() {
    try (InProcessServer server =
            InProcessServer.start(
                directory,
                "--redis-version",
                "8.8",
                "--client-output-buffer-limit",
                "pubsub 1mb 0 0");
        RespClient client = RespClient.connect(server.port())) {
      client.wire("HELLO", 3);
      client.wire("SUBSCRIBE", "news");

      assertThat(client.wire("PUBLISH", "news", new byte[800_000])).isEqualTo(":1\r\n");
      assertThat(client.readWire()).hasSizeGreaterThan(800_000);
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

  private InProcessServer startWithoutLimit() {
    InProcessServer server =
        InProcessServer.start(directory, "--appendonly", "no", "--redis-version", "8.8");
    server.client().call("CONFIG", "SET", "client-output-buffer-limit", "pubsub 0 0 0");
    return server;
  }

  @Test
  void thePartOfALongMessageThatWasReadShouldNotCountForTheLimit() {
    try (InProcessServer server = InProcessServer.start(directory, "--appendonly", "no");
        RespClient subscriber = RespClient.connect(server.port(), 4096)) {
      subscriber.call("SUBSCRIBE", "news");
      server.client().call("PUBLISH", "news", new byte[30 << 20]);
      subscriber.readBytes(20 << 20);
      server.client().call("PUBLISH", "news", new byte[15 << 20]);

      assertThat(subscriber.readBytes(25 << 20)).hasSize(25 << 20);
    }
  }

  @Test
  void subscribersShouldShareOneLongMessageAndGetThoseBehindIt() {
    byte[] message = new byte[70 << 20];
    new SplittableRandom(1).nextBytes(message);
    try (InProcessServer server = startWithoutLimit()) {
      RespClient once = server.connect();
      RespClient twice = server.connect();
      once.send("CLIENT", "REPLY", "OFF");
      once.call("SUBSCRIBE", "news");
      twice.call("SUBSCRIBE", "news");
      twice.call("PSUBSCRIBE", "n*");

      assertThat(server.client().call("PUBLISH", "news", message)).isEqualTo(3L);
      assertThat(server.client().call("PUBLISH", "news", "next")).isEqualTo(3L);
      assertThat(server.infoNumber("memory", "mem_not_counted_for_evict"))
          .isBetween((long) message.length, message.length * 5L / 4);
      for (RespClient subscriber : List.of(once, twice, twice)) {
        assertThat(Arrays.equals((byte[]) ((List<?>) subscriber.read()).getLast(), message))
            .isTrue();
      }
      for (RespClient subscriber : List.of(once, twice, twice)) {
        assertThat(subscriber.readWire()).endsWith("next\r\n");
      }
    }
  }

  @Test
  void aMessageShouldNotCloseAClientThatIsReadingOneLongReply() {
    try (InProcessServer server = startWithoutLimit();
        RespClient reader = RespClient.connect(server.port(), 64 << 10)) {
      server.client().call("SETRANGE", "k", (70 << 20) - 1, "x");
      reader.call("HELLO", "3");
      reader.call("CLIENT", "TRACKING", "ON");
      reader.send("GET", "k");
      assertThat(reader.nextLine()).startsWith("$");
      server.client().call("DEL", "k");

      assertThat(reader.readBytes((70 << 20) + 2)).hasSize((70 << 20) + 2);
      assertThat(reader.readWire()).contains("invalidate");
    }
  }

  @Test
  void aLongMessageToThePublisherShouldFollowItsReply() {
    try (InProcessServer server = startWithoutLimit()) {
      RespClient client = server.connect();
      client.call("HELLO", "3");
      client.send("SUBSCRIBE", "news");
      client.readWire();
      String message = "m".repeat(1 << 20);

      assertThat(client.wire("PUBLISH", "news", message)).isEqualTo(":1\r\n");
      assertThat(client.readWire().endsWith("news\r\n$1048576\r\n" + message + "\r\n")).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {500_000, 4_000_000})
  void l7_shouldDisconnectASubscriberThatLeavesMessagesUnreadWithoutALimit(int bytes) {
    try (InProcessServer server = startWithoutLimit();
        RespClient slow = RespClient.connect(server.port(), 4096)) {
      slow.call("SUBSCRIBE", "news");
      // One transaction, so that no message leaves before the last has been written.
      server.client().call("MULTI");
      for (int sent = 0; sent < 80 << 20; sent += bytes) {
        server.client().call("PUBLISH", "news", new byte[bytes]);
      }
      server.client().call("EXEC");

      await().until(() -> server.client().text("PUBSUB", "NUMSUB", "news").equals("[news, 0]"));
    }
  }

  private static long outputMemory(InProcessServer server) {
    String line = server.client().text("CLIENT", "LIST", "TYPE", "pubsub");
    return Long.parseLong(line.replaceAll("(?s).* omem=(\\d+).*", "$1"));
  }
}
