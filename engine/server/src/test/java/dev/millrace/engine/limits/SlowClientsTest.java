package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that slow readers and half-closed clients are served with bounded memory and cause no key
 * eviction.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("server")
class SlowClientsTest {
  private static final String KEY = "k".repeat(4_000);
  private static final int VALUE_BYTES = 30_000;
  private static final long REPLY_BYTES = (long) VALUE_BYTES + "$30000\r\n\r\n".length();

  /**
   * The number of GETs in a pipeline. It is so high that the server pauses the client for having
   * too many unread replies, and the remaining GETs can still fill the socket buffers.
   */
  private static final int GETS = 5_000;

  @TempDir Path directory;

  private static InProcessServer start(String... arguments) {
    InProcessServer server =
        InProcessServer.start(
            Stream.concat(Stream.of("--appendonly", "no", "--save", ""), Stream.of(arguments))
                .toArray(String[]::new));
    server.client().call("SET", KEY, new byte[VALUE_BYTES]);
    return server;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static byte[] gets(int count) {
    return ascii(("*2\r\n$3\r\nGET\r\n$4000\r\n" + KEY + "\r\n").repeat(count));
  }

  private static void skipReplies(RespClient client, int count) {
    for (int i = 0; i < count; i++) {
      assertThat(client.readBytes((int) REPLY_BYTES)[0]).isEqualTo((byte) '$');
    }
  }

  private static void awaitNumber(Peer server, String section, String field, long expected) {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> server.infoNumber(section, field) == expected);
  }

  private static long sumOverClients(Peer server, String field) {
    return server
        .client()
        .text("CLIENT", "LIST")
        .lines()
        .mapToLong(line -> Long.parseLong(line.replaceAll(".* " + field + "=(\\d+) .*", "$1")))
        .sum();
  }

  @Test
  void aPipelineShouldGetAllRepliesAfterAUnixSocketHalfClose() throws Exception {
    Path socket = directory.resolve("s");
    try (InProcessServer _ = start("--unixsocket", socket.toString());
        SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      Channels.newOutputStream(channel).write(gets(GETS));
      channel.shutdownOutput();
      InputStream in = Channels.newInputStream(channel);
      in.skipNBytes(GETS * REPLY_BYTES);
      assertThat(in.read()).isEqualTo(-1);
    }
  }

  @Test
  @Tag("long")
  void aPipelineBelowTheOutputLimitShouldComplete() {
    try (InProcessServer server = start("--client-output-buffer-limit", "normal 1gb 0 0")) {
      server.client().sendRaw(gets(3 * GETS));
      skipReplies(server.client(), 3 * GETS);
    }
  }

  @Test
  @Tag("long")
  void l7_anOversizedTransactionShouldBeAborted() {
    try (InProcessServer server = start()) {
      RespClient client = server.client();
      byte[] value = new byte[8 << 20];
      client.call("MULTI");
      Object reply = "QUEUED";
      int queued = -1;
      for (; "QUEUED".equals(reply); queued++) {
        reply = client.call("SET", "large", value);
      }

      assertThat(queued).isBetween(127, 255);
      assertThat(RespClient.render(reply)).contains("transaction is too large");
      assertThat(client.wire("EXEC")).startsWith("-EXECABORT ");
      assertThat(client.call("EXISTS", "large")).isEqualTo(0L);
    }
  }

  @Test
  void publishShouldNotDisconnectAThrottledSubscriber() {
    try (InProcessServer server = start("--client-output-buffer-limit", "pubsub 0 0 0")) {
      RespClient subscriber = server.connect();
      subscriber.call("HELLO", "3");
      subscriber.send("SUBSCRIBE", "news");
      subscriber.readWire();
      subscriber.sendRaw(gets(GETS));
      await().until(() -> server.client().text("CLIENT", "LIST").contains(" flags=Pb "));

      assertThat(server.client().call("PUBLISH", "news", new byte[1 << 20])).isEqualTo(1L);
      assertThat(server.client().text("CLIENT", "LIST")).contains(" flags=Pb ");
    }
  }

  @ParameterizedTest
  @CsvSource({"java,TLSv1.2", "java,TLSv1.3", "boringssl,TLSv1.2", "boringssl,TLSv1.3"})
  void commandsPipelinedAfterSaveShouldCompleteDespiteAHalfClose(String engine, String protocol)
      throws Exception {
    Certificates certificates = new Certificates(directory);
    int port = ServerProcess.freePort();
    String[] tls = {
      "--tls-auth-clients", "no", "--tls-engine", engine, "--tls-protocols", protocol
    };
    try (InProcessServer server = start(certificates.serverArguments(port, tls));
        Socket plain = new Socket(InetAddress.getLoopbackAddress(), server.port());
        Socket encrypted = certificates.connect(port, null)) {
      for (Socket socket : List.of(plain, encrypted)) {
        socket.getOutputStream().write(ascii("SAVE\r\nSET a 1\r\nMULTI\r\nINCR a\r\nEXEC\r\n"));
        socket.shutdownOutput();
        assertThat(socket.getInputStream().readAllBytes())
            .asString(StandardCharsets.US_ASCII)
            .isEqualTo("+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:2\r\n");
      }
    }
  }

  @Test
  void slowClientsShouldNotCauseKeyEviction() {
    try (InProcessServer server = start("--maxmemory-policy", "allkeys-lru")) {
      long used = server.infoNumber("memory", "used_memory");
      server.client().call("CONFIG", "SET", "maxmemory", Long.toString(used + (4 << 20)));
      List<RespClient> readers = IntStream.range(0, 4).mapToObj(_ -> server.connect()).toList();
      readers.forEach(reader -> reader.sendRaw(gets(GETS)));
      RespClient blocked = server.connect();
      blocked.send("BLPOP", "none", "0");
      blocked.sendRaw(gets(GETS));
      await().until(() -> server.client().text("CLIENT", "LIST").split("flags=b").length == 6);

      assertThat(server.client().text("SET", "x", "1")).isEqualTo("OK");
      assertThat(sumOverClients(server, "omem")).as("not 64 MB each").isLessThan(100 << 20);
      assertThat(server.infoNumber("memory", "mem_not_counted_for_evict")).isGreaterThan(64 << 20);
      // All clients share one budget for unread replies, and the other clients have used it up. The
      // last client must still get all its replies once it starts reading.
      skipReplies(readers.getLast(), GETS);
      assertThat(server.infoNumber("stats", "evicted_keys")).isZero();
    }
  }

  @Test
  void l7_shouldCloseClientsAboveTheTotalBufferLimit() {
    // The server limits the total size of all client buffers, based on the RAM that is left over
    // after maxmemory. A huge maxmemory gives the lowest possible limit, 256 MB.
    try (InProcessServer server = start("--maxmemory", "1000000gb")) {
      server.client().call("SETRANGE", "large", Integer.toString(100 << 20), "x");
      List<RespClient> readers = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        readers.add(RespClient.connect(server.port(), 4096));
        readers.getLast().send("GETRANGE", "large", 1, -1);
      }

      awaitNumber(server, "stats", "evicted_clients", 2);
      awaitNumber(server, "clients", "connected_clients", 4);
      readers.forEach(RespClient::close);
    }
  }

  @Test
  void readersOfOneValueShouldCountItOnceAndStayConnected() {
    int bytes = 30 << 20;
    try (InProcessServer server = start("--maxmemory-clients", "100mb")) {
      server.client().call("SETRANGE", "large", bytes - 1, "x");
      long used = server.infoNumber("memory", "used_memory");
      List<RespClient> readers = IntStream.range(0, 5).mapToObj(_ -> slowGet(server)).toList();
      assertThat(server.infoNumber("memory", "used_memory") - used).isLessThan(bytes / 4);
      assertThat(sumOverClients(server, "omem")).isGreaterThan(5L * bytes);

      server.client().call("DEL", "large");
      awaitNumber(server, "memory", "lazyfree_pending_objects", 0);
      for (RespClient reader : readers) {
        assertThat(server.infoNumber("memory", "used_memory") - used)
            .isBetween(-bytes / 4L, bytes / 4L);
        assertThat(reader.readBytes(bytes + 2)[bytes - 1]).isEqualTo((byte) 'x');
        reader.close();
      }
      await().until(() -> server.infoNumber("memory", "used_memory") < used - bytes / 2);
      assertThat(server.infoNumber("stats", "evicted_clients")).isZero();
    }
  }

  @Test
  void l7_shouldCloseReadersOfDeletedValuesAboveTheTotalBufferLimit() {
    try (InProcessServer server = start("--maxmemory", "1000000gb")) {
      List<RespClient> readers = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        server.client().call("SETRANGE", "large", 100 << 20, "x");
        readers.add(slowGet(server));
        server.client().call("DEL", "large");
      }

      awaitNumber(server, "stats", "evicted_clients", 2);
      awaitNumber(server, "clients", "connected_clients", 4);
      readers.forEach(RespClient::close);
    }
  }

  @Test
  void l7_allReadersOfADeletedValueAboveMaxmemoryClientsShouldBeClosedAtOnce() {
    try (InProcessServer server = start("--maxmemory-clients", "10mb")) {
      server.client().call("SETRANGE", "large", 40 << 20, "x");
      List<RespClient> readers = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        readers.add(slowGet(server));
      }
      server.client().call("DEL", "large");

      long evicted =
          await().until(() -> server.infoNumber("stats", "evicted_clients"), count -> count > 0);
      assertThat(evicted).isEqualTo(readers.size());
      readers.forEach(RespClient::close);
    }
  }

  /** Returns a client that has read only the first line of the reply. */
  private static RespClient slowGet(InProcessServer server) {
    RespClient reader = RespClient.connect(server.port(), 64 << 10);
    reader.send("GET", "large");
    assertThat(reader.nextLine()).startsWith("$");
    return reader;
  }

  @Test
  void l7_theQueryBufferLimitShouldCloseAPausedClient() {
    try (InProcessServer server =
        start("--client-query-buffer-limit", "1mb", "--redis-version", "7.4")) {
      server.client().call("CLIENT", "PAUSE", "600000", "WRITE");
      RespClient paused = server.connect();
      paused.send("SET", "x", "1");
      assertThatThrownBy(() -> paused.sendRaw(gets(GETS))).isInstanceOf(UncheckedIOException.class);

      awaitNumber(server, "stats", "client_query_buffer_limit_disconnections", 1);
      server.client().call("CLIENT", "UNPAUSE");
      assertThat(server.client().call("EXISTS", "x")).isEqualTo(0L);
    }
  }

  @Test
  @Tag("long")
  void l7_theQueryBufferLimitShouldCloseANonReadingClient() {
    try (LiveServer server =
        LiveServer.startLean("--client-query-buffer-limit", "1mb", "--redis-version", "7.4")) {
      server.client().call("SET", KEY, new byte[VALUE_BYTES]);
      assertThatThrownBy(() -> server.connect().sendRaw(gets(2 * GETS)))
          .isInstanceOf(UncheckedIOException.class);

      awaitNumber(server, "stats", "client_query_buffer_limit_disconnections", 1);
      await().until(() -> server.log().contains("behind replies that it does not read"));
    }
  }

  @Test
  @Tag("long")
  void theIdleTimeoutShouldCloseAStalledReaderButKeepASlowReader() throws Exception {
    try (InProcessServer server = start("--timeout", "2")) {
      server.connect().sendRaw(gets(GETS));
      RespClient slow = server.client();
      slow.sendRaw(gets(1_500));
      for (int i = 0; i < 50; i++) {
        skipReplies(slow, 30);
        Thread.sleep(100);
      }

      awaitNumber(server, "clients", "connected_clients", 1);
    }
  }
}
