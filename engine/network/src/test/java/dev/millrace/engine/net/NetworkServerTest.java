package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.memory.Region;
import dev.millrace.engine.net.transport.TransportChoice;
import java.io.EOFException;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests each transport over real sockets. Each test also checks for leaked buffers and connections
 * when it closes its {@link FakeExecutor}.
 */
@Timeout(60)
@Tag("slow")
class NetworkServerTest {
  private static final String PING = "*1\r\n$4\r\nPING\r\n";

  private static Connection onlyConnection(FakeExecutor server) {
    await().until(() -> !server.connected.isEmpty());
    return Objects.requireNonNull(server.connected.peek());
  }

  @BeforeAll
  static void pollOften() {
    Awaitility.setDefaultPollInterval(Duration.ofMillis(2));
    Awaitility.setDefaultPollDelay(Duration.ZERO);
  }

  @AfterAll
  static void resetAwaitility() {
    Awaitility.reset();
  }

  private static void awaitDisconnects(FakeExecutor server, int clients) {
    await().until(() -> server.disconnected.size() == clients);
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void shouldAnswerPipelinesOfManyClients(TransportChoice transport) throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport)) {
      List<RawClient> clients = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        clients.add(new RawClient(server.server.port()));
      }
      for (int round = 0; round < 20; round++) {
        for (int i = 0; i < clients.size(); i++) {
          clients.get(i).send(PING.repeat(round) + "ECHO client-" + (10 + i) + "\r\n");
        }
        for (int i = 0; i < clients.size(); i++) {
          String expected = "+PONG\r\n".repeat(round) + "$9\r\nclient-" + (10 + i) + "\r\n";
          assertThat(clients.get(i).read(expected.length())).isEqualTo(expected);
        }
      }
      for (RawClient client : clients) {
        client.close();
      }
      awaitDisconnects(server, 20);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void repliesShouldStayInOrderWhenAPipelineSpansSeveralBatches(TransportChoice transport)
      throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port())) {
      int commands = 30_000;
      StringBuilder all = new StringBuilder();
      StringBuilder expected = new StringBuilder();
      for (int i = 0; i < commands; i++) {
        String n = Integer.toString(i);
        all.append("*2\r\n$4\r\nECHO\r\n$" + n.length() + "\r\n" + n + "\r\n");
        expected.append("$" + n.length() + "\r\n" + n + "\r\n");
      }
      Thread sender =
          new Thread(() -> {
            try {
              client.send(all.toString());
            } catch (IOException e) {
              throw new IllegalStateException(e);
            }
          });
      sender.start();
      assertThat(client.read(expected.length())).isEqualTo(expected.toString());
      sender.join();
      assertThat(server.batches.get()).isBetween(commands / RequestQueue.BATCH_COMMANDS, commands);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void shouldEchoAMultiMegabyteValue(TransportChoice transport) throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port())) {
      String value = "0123456789abcdef".repeat(400_000);
      client.send(PING + "*2\r\n$4\r\nECHO\r\n$" + value.length() + "\r\n" + value + "\r\n" + PING);
      String expected = "+PONG\r\n$" + value.length() + "\r\n" + value + "\r\n+PONG\r\n";
      assertThat(client.read(expected.length()).equals(expected)).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void shouldExecuteCommandsReceivedBeforeAHalfClose(TransportChoice transport) throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport)) {
      try (RawClient client = new RawClient(server.server.port())) {
        client.send("NAP\r\n" + PING.repeat(3000));
        client.socket.shutdownOutput();
        String expected = "+OK\r\n" + "+PONG\r\n".repeat(3000);
        assertThat(client.readRemaining(RawClient.TIMEOUT_MILLIS))
            .isEqualTo(new RawClient.Answer(expected, true));
      }
      awaitDisconnects(server, 1);
      assertThat(server.commands.get()).isEqualTo(3001);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void shouldCleanUpAfterAConnectionReset(TransportChoice transport) throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport)) {
      for (int i = 0; i < 20; i++) {
        RawClient client = new RawClient(server.server.port());
        client.send(i % 2 == 0 ? "BIG 3000000\r\n" : "*2\r\n$4\r\nECHO\r\n$100\r\nhalf");
        if (i % 4 == 0) {
          assertThat(client.read(1)).isEqualTo("$");
        }
        client.socket.setOption(StandardSocketOptions.SO_LINGER, 0);
        client.close();
      }
      awaitDisconnects(server, 20);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void shouldCloseAfterTheLastReply(TransportChoice transport) throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port())) {
      client.send("BIG 2000000\r\nQUIT\r\nPING\r\n");
      RawClient.Answer answer = client.readRemaining(RawClient.TIMEOUT_MILLIS);
      assertThat(answer.closed()).isTrue();
      assertThat(answer.text()).hasSize("$2000000\r\n\r\n+OK\r\n".length() + 2_000_000);
      awaitDisconnects(server, 1);
      assertThat(server.commands.get()).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void l7_unreadRepliesShouldCountAsOutstandingBytes(TransportChoice transport) throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port())) {
      int commands = 20;
      for (int i = 0; i < commands; i++) {
        client.send("BIG 1000000\r\n");
      }
      Connection connection = onlyConnection(server);
      await().until(() -> connection.bytesOutstanding() > 2 << 20);
      assertThat(connection.isWritable()).isFalse();
      CountDownLatch below = new CountDownLatch(1);
      connection.whenBelow(1000, below::countDown);
      assertThat(below.getCount()).isEqualTo(1);
      client.send("PING\r\n");
      int bytes = commands * "$1000000\r\n\r\n".length() + commands * 1_000_000;
      assertThat(client.read(bytes)).hasSize(bytes).endsWith("b\r\n");
      assertThat(client.read(7)).isEqualTo("+PONG\r\n");
      assertThat(below.await(10, TimeUnit.SECONDS)).isTrue();
      await().until(() -> connection.bytesOutstanding() == 0);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void l7_aFullRequestQueueShouldNotLoseRequests(TransportChoice transport) throws Exception {
    NetworkOptions options = NetworkOptions.on(List.of("127.0.0.1"), 0, 2).with(transport);
    try (FakeExecutor server = new FakeExecutor(options, 2, false)) {
      server.nap = new CountDownLatch(1);
      List<RawClient> clients = new ArrayList<>();
      for (int i = 0; i < 12; i++) {
        clients.add(new RawClient(server.server.port()));
        clients.get(i).send("NAP\r\n" + PING.repeat(i + 1));
      }
      await().until(() -> server.refusals.get() > 20);
      server.nap.countDown();
      for (int i = 0; i < clients.size(); i++) {
        String expected = "+OK\r\n" + "+PONG\r\n".repeat(i + 1);
        assertThat(clients.get(i).read(expected.length())).isEqualTo(expected);
        clients.get(i).close();
      }
      awaitDisconnects(server, 12);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void l7_shouldStopReadingFromASuspendedClient(TransportChoice transport) throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port())) {
      client.send("HOLD\r\n");
      Connection connection = onlyConnection(server);
      await().until(() -> server.commands.get() == 1);
      client.socket.setSendBufferSize(1 << 16);
      int pings = 300_000;
      Thread sender =
          new Thread(() -> {
            try {
              client.send(PING.repeat(pings));
            } catch (IOException e) {
              throw new IllegalStateException(e);
            }
          });
      sender.start();
      await().until(() -> connection.bytesRead() > RequestQueue.BATCH_COMMANDS * 14);
      await().during(Duration.ofMillis(100)).until(() -> connection.bytesRead() < 400_000);
      server.unpark(connection);
      for (int i = 0; i < 100; i++) {
        assertThat(client.read(pings / 100 * 7)).isEqualTo("+PONG\r\n".repeat(pings / 100));
      }
      sender.join();
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void shouldNotifyTheExecutorWhenABlockedClientDisconnects(TransportChoice transport)
      throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport)) {
      // PARK is a test command that blocks like BLPOP. Some clients disconnect right after sending
      // it, and others first wait until they are blocked. Some also send a PING after it.
      for (int i = 0; i < 20; i++) {
        RawClient client = new RawClient(server.server.port());
        client.send("PARK\r\n" + (i % 2 == 0 ? "" : PING));
        if (i % 4 < 2) {
          int parked = i + 1;
          await().until(() -> server.batches.get() >= parked);
        }
        if (i % 8 > 2) {
          client.send(PING);
        }
        client.close();
        awaitDisconnects(server, i + 1);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void shouldCloseAConnectionOnDemandFromAnyThread(TransportChoice transport) throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port())) {
      Connection connection = onlyConnection(server);
      assertThat(connection.remoteAddress()).isEqualTo("127.0.0.1:" + client.socket.getLocalPort());
      assertThat(connection.localAddress()).isEqualTo("127.0.0.1:" + server.server.port());
      assertThat(connection.isOpen()).isTrue();
      connection.close();
      assertThat(client.readRemaining(RawClient.TIMEOUT_MILLIS))
          .isEqualTo(new RawClient.Answer("", true));
      awaitDisconnects(server, 1);
      assertThat(connection.isOpen()).isFalse();
      connection.close();
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void shouldWriteBuffersInOrderAndReleaseEachOnce(TransportChoice transport) throws Exception {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(3);
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port());
        Region block = new Region(1 << 20)) {
      byte[] content = new byte[1 << 20];
      random.nextBytes(content);
      ByteBuffer view = block.view().put(content);
      Connection connection = onlyConnection(server);
      AtomicInteger released = new AtomicInteger();
      int slices = 0;
      for (int from = 0; from < content.length; slices++) {
        int to = Math.min(content.length, from + random.nextInt(1, 30_000));
        connection.write(view.duplicate().limit(to).position(from), released::incrementAndGet);
        from = to;
      }
      assertThat(client.read(content.length))
          .isEqualTo(new String(content, StandardCharsets.ISO_8859_1));
      int all = slices;
      await().until(() -> released.get() == all && connection.bytesOutstanding() == 0);
      // Write a buffer after the client has disconnected. The connection cannot send the buffer,
      // but must still release it.
      client.socket.close();
      awaitDisconnects(server, 1);
      connection.write(view.duplicate().limit(100).position(0), released::incrementAndGet);
      await().until(() -> released.get() == all + 1);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void takeSocketShouldWaitForPendingOutput(TransportChoice transport, @TempDir Path directory)
      throws Exception {
    Path path = Files.writeString(directory.resolve("part"), "0123456789".repeat(100_000));
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port());
        FileChannel file = FileChannel.open(path)) {
      client.send("BIG 500000\r\n");
      Connection connection = onlyConnection(server);
      // Wait until the server has sent the large reply. takeSocket() waits only for replies that
      // are already queued, and the server may not have run the command yet.
      await().until(() -> server.server.traffic().bytesWritten() >= 500_000);
      Thread reader = new Thread(() -> readQuietly(client, 500_000));
      reader.start();
      try (TakenSocket taken = connection.takeSocket().get(10, TimeUnit.SECONDS)) {
        assertThat(connection.bytesOutstanding()).isZero();
        boolean nio = server.server.transportName().equals("nio");
        assertThat(taken.hasDescriptor()).isEqualTo(!nio);
        if (!nio) {
          String flags = Files.readString(Path.of("/proc/self/fdinfo/" + taken.descriptor()));
          int octal = Integer.parseInt(flags.replaceAll("(?s).*flags:\\s*(\\d+).*", "$1"), 8);
          assertThat(octal & 0x800).as("non-blocking: %s", flags).isEqualTo(0x800);
        }
        for (long sent = 0; sent < 500_000; ) {
          sent += taken.writeFile(file, 5 + sent, 500_000 - sent).get(10, TimeUnit.SECONDS);
        }
        assertThat(file.isOpen()).isTrue();
      }
      reader.join();
      assertThat(client.send(PING).read(7)).isEqualTo("+PONG\r\n");
      // Sending past the end of the file fails immediately, and sends nothing.
      try (TakenSocket taken = connection.takeSocket().get(10, TimeUnit.SECONDS)) {
        assertThat(catchThrowable(() -> taken.writeFile(file, 999_990, 100).join()))
            .isInstanceOf(EOFException.class);
      }
      assertThat(client.send(PING).read(7)).isEqualTo("+PONG\r\n");
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void aWriteToATakenSocketShouldWaitForTheEventLoopButNotForThePeer(TransportChoice transport)
      throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient _ = new RawClient(server.server.port());
        TakenSocket taken = onlyConnection(server).takeSocket().get(10, TimeUnit.SECONDS)) {
      ByteBuffer chunk = ByteBuffer.allocate(TakenSocket.COPY_BYTES);
      CompletableFuture<Void> otherWork = new CompletableFuture<>();
      CompletableFuture<Void> busy = new CompletableFuture<>();
      taken
          .connection()
          .flush(() -> {
            busy.complete(null);
            otherWork.completeOnTimeout(null, 200, TimeUnit.MILLISECONDS).join();
          });
      busy.join();

      CompletableFuture<Long> written = taken.writeBytes(chunk);
      assertThat(otherWork).isDone();

      // The peer reads nothing, so a write eventually returns with its bytes unsent.
      while (written.copy().completeOnTimeout(0L, 200, TimeUnit.MILLISECONDS).get() > 0) {
        written = taken.writeBytes(chunk.clear());
      }
    }
  }

  private static void readQuietly(RawClient client, int bytes) {
    try {
      client.read(bytes + "$500000\r\n\r\n".length() + 500_000);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void closeShouldDisconnectTheClientEvenAfterTakeSocket(TransportChoice transport)
      throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port())) {
      Connection connection = onlyConnection(server);
      try (TakenSocket taken = connection.takeSocket().get(10, TimeUnit.SECONDS)) {
        connection.close();
        assertThat(client.readRemaining(RawClient.TIMEOUT_MILLIS).closed()).isTrue();
        awaitDisconnects(server, 1);
        assertThat(taken.connection()).isSameAs(connection);
      }
      assertThat(connection.takeSocket()).failsWithin(Duration.ofSeconds(10));
    }
  }

  @Test
  void shouldSkipUnavailableOptionalBindAddresses() throws Exception {
    NetworkOptions options =
        NetworkOptions.on(List.of("127.0.0.1", "-192.0.2.77", "127.0.0.2"), 0, 1);
    try (FakeExecutor server = new FakeExecutor(options, 16, false)) {
      for (String address : List.of("127.0.0.1", "127.0.0.2")) {
        try (Socket socket =
            new Socket(InetAddress.getAllByName(address)[0], server.server.port())) {
          socket.getOutputStream().write(RawClient.bytes(PING));
          assertThat(socket.getInputStream().readNBytes(7)).asString().isEqualTo("+PONG\r\n");
        }
      }
    }
    try (FakeExecutor all =
            new FakeExecutor(NetworkOptions.on(List.of("*", "-::*"), 0, 1), 16, false);
        RawClient client = new RawClient(all.server.port())) {
      assertThat(client.send(PING).read(7)).isEqualTo("+PONG\r\n");
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void protectedModeShouldRejectNonLoopbackClients(TransportChoice transport) throws Exception {
    NetworkOptions options = NetworkOptions.on(List.of("*"), 0, 1).with(transport);
    try (FakeExecutor server = new FakeExecutor(options, 16, false)) {
      for (InetAddress address : addresses()) {
        server.server.admitOnlyLocal(true);
        if (address.isLoopbackAddress()) {
          assertThat(ping(address, server.server.port())).isEqualTo("+PONG\r\n");
          continue;
        }
        assertThat(ping(address, server.server.port())).isEqualTo("-DENIED");
        server.server.admitOnlyLocal(false);
        assertThat(ping(address, server.server.port())).isEqualTo("+PONG\r\n");
      }
    }
  }

  /**
   * Returns this machine's IPv4 addresses. When the test connects to one of them, the server sees
   * that same address as the client's address.
   */
  private static List<InetAddress> addresses() throws IOException {
    return NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .filter(Inet4Address.class::isInstance)
        .toList();
  }

  private static String ping(InetAddress address, int port) throws IOException {
    try (Socket socket = new Socket(address, port)) {
      socket.setSoTimeout(RawClient.TIMEOUT_MILLIS);
      socket.getOutputStream().write(RawClient.bytes(PING));
      return new String(socket.getInputStream().readNBytes(7), StandardCharsets.US_ASCII);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void shouldDetectDisconnectOfABlockedClientWithQueuedRequests(TransportChoice transport)
      throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport)) {
      try (RawClient client = new RawClient(server.server.port())) {
        client.send("PARK\r\n");
        await().until(() -> server.commands.get() == 1);
        client.send(PING.repeat(2 * RequestQueue.BATCH_COMMANDS));
        await().until(() -> onlyConnection(server).bytesRead() > RequestQueue.BATCH_COMMANDS * 14L);
        client.send(PING.repeat(5 * RequestQueue.BATCH_COMMANDS));
      }
      awaitDisconnects(server, 1);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void rebindingShouldKeepExistingConnections(TransportChoice transport) throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient before = new RawClient(server.server.port())) {
      int port = server.server.port();
      assertThat(before.send(PING).read(7)).isEqualTo("+PONG\r\n");
      server.server.relisten(List.of("0.0.0.0", "::"), port);
      assertThat(ping(InetAddress.getLoopbackAddress(), port)).isEqualTo("+PONG\r\n");
      server.server.relisten(List.of("127.0.0.1"), 0);
      assertThat(catchThrowable(() -> new RawClient(port))).isInstanceOf(IOException.class);
      assertThat(before.send(PING).read(7)).isEqualTo("+PONG\r\n");
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void l7_closeShouldDisconnectAHalfClosedClientDespiteUnreadReplies(TransportChoice transport)
      throws Exception {
    try (FakeExecutor server = FakeExecutor.on(transport);
        RawClient client = new RawClient(server.server.port())) {
      client.send("BIG 20000000\r\n").socket.shutdownOutput();
      Connection connection = onlyConnection(server);
      await().until(() -> connection.bytesOutstanding() > 0 && connection.intake().dependsOnWait());
      await().during(Duration.ofMillis(100)).until(server.disconnected::isEmpty);
      connection.close();
      await().until(() -> connection.bytesOutstanding() == 0);
      awaitDisconnects(server, 1);
    }
  }

  @ParameterizedTest
  @EnumSource(TransportChoice.class)
  void theIpv4WildcardShouldNotListenOnIpv6(TransportChoice transport) throws Exception {
    NetworkOptions options = NetworkOptions.on(List.of("0.0.0.0"), 0, 1).with(transport);
    try (FakeExecutor server = new FakeExecutor(options, 16, false)) {
      int port = server.server.port();
      assertThat(ping(InetAddress.ofLiteral("127.0.0.1"), port)).isEqualTo("+PONG\r\n");
      assertThat(catchThrowable(() -> ping(InetAddress.ofLiteral("::1"), port)))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void startupShouldFailOnAnUnavailableAddress() {
    NetworkOptions options = NetworkOptions.on(List.of("127.0.0.1", "192.0.2.77"), 0, 1);
    assertThat(catchThrowable(() -> new FakeExecutor(options, 16, false)))
        .isInstanceOf(IOException.class);
  }

  @Test
  void l7_anIdleConnectionHoldsNoBuffer() throws Exception {
    try (FakeExecutor server = FakeExecutor.on(TransportChoice.AUTO)) {
      List<RawClient> clients = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        RawClient client = new RawClient(server.server.port());
        assertThat(client.send("\r\n*0\r\n" + PING).read(7)).isEqualTo("+PONG\r\n");
        clients.add(client);
      }
      assertThat(server.server.batchesMapped()).isLessThan(10);
      assertThat(server.pool.mapped()).isLessThan(10);
      for (RawClient client : clients) {
        client.close();
      }
    }
  }
}
