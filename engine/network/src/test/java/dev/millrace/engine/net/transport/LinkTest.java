package dev.millrace.engine.net.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.net.transport.Driver.Wait;
import dev.millrace.engine.net.transport.Listener.KeepAlive;
import dev.millrace.engine.net.transport.UringDriver.Receives;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Contract tests for all transports. The test thread acts as both event loop and client. */
@ParameterizedClass
@EnumSource(LinkTest.Kind.class)
@Tag("slow")
class LinkTest {
  private static final int MORE_THAN_A_SOCKET_HOLDS = 12 << 20;

  enum Kind {
    IO_URING,
    /**
     * Uses io_uring without multishot receives, as the server does on kernels before Linux 6.17.
     */
    IO_URING_WITHOUT_MULTISHOT,
    EPOLL,
    NIO
  }

  @FunctionalInterface
  private interface Condition {
    boolean holds() throws IOException;
  }

  private record Pair(SocketChannel client, Recorder server) {}

  @Parameter Kind kind = Kind.NIO;

  private final SplittableRandom random = new SplittableRandom(39);
  private final List<Pair> pairs = new ArrayList<>();
  private Transport transport;
  private Driver driver;
  private Listener listener;
  private SocketAddress address;

  @BeforeEach
  void listen() throws IOException {
    transport =
        kind == Kind.IO_URING_WITHOUT_MULTISHOT
            ? new Transport(
                TransportChoice.IO_URING,
                List.of(new UringDriver(Receives.SINGLE)),
                NativeListener::new)
            : Transport.open(TransportChoice.valueOf(kind.name()), 1);
    driver = transport.drivers().getFirst();
    driver.start();
    listener = transport.listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 16);
    address = new InetSocketAddress(InetAddress.getLoopbackAddress(), listener.port());
  }

  @AfterEach
  void assertEndpointsClosedOnce() throws IOException {
    listener.close();
    driver.closeLinks();
    pollUntil(() -> !driver.hasLinks());
    driver.close();
    for (Pair pair : pairs) {
      pair.client.close();
      assertThat(pair.server.closeCalls).isOne();
    }
    assertThat(driver.wake()).isFalse();
  }

  private Pair connect() throws IOException {
    return accept(SocketChannel.open(address));
  }

  private Pair accept(SocketChannel client) throws IOException {
    if (client.isOpen()) {
      client.configureBlocking(false);
    }
    Recorder server = new Recorder(driver.link(listener.accept(() -> new KeepAlive(300))));
    server.link.begin(server);
    pairs.add(new Pair(client, server));
    return pairs.getLast();
  }

  private void pollUntil(Condition condition) throws IOException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!condition.holds()) {
      assertThat(deadline - System.nanoTime()).as("time left").isPositive();
      driver.poll(Wait.BRIEFLY);
    }
  }

  private byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  private boolean clientReads(Pair pair, byte[] expected) throws IOException {
    ByteBuffer all = ByteBuffer.allocateDirect(expected.length);
    pollUntil(() -> pair.client.read(all) < 0 || !all.hasRemaining());
    return all.flip().equals(ByteBuffer.wrap(expected));
  }

  private boolean serverReceives(Pair pair, ByteBuffer rest, byte[] expected) throws IOException {
    pollUntil(() -> pair.client.write(rest) >= 0 && pair.server.received.size() == expected.length);
    return Arrays.equals(pair.server.received.toByteArray(), expected);
  }

  private static ByteBuffer direct(byte[] bytes) {
    return ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();
  }

  @Test
  void bytesShouldBeSentInOrderForAnyChunkSize() throws IOException {
    Pair pair = connect();
    for (int rangeBytes : new int[] {Integer.MAX_VALUE / 2, 1_001, 70_000}) {
      byte[] bytes = randomBytes(MORE_THAN_A_SOCKET_HOLDS);
      pair.server.send(bytes, rangeBytes);
      assertThat(clientReads(pair, bytes)).isTrue();
      pollUntil(pair.server::hasSentAll);
    }
  }

  @Test
  void l7_aPausedLinkShouldLeaveTheBytesInTheSocket() throws IOException {
    Pair pair = connect();
    driver.poll(Wait.NEVER);
    pair.server.link.receiving(false);
    byte[] bytes = randomBytes(2 << 20);
    ByteBuffer rest = direct(bytes);
    for (int i = 0; i < 20; i++) {
      pair.client.write(rest);
      driver.poll(Wait.BRIEFLY);
    }
    assertThat(pair.server.received.size()).isLessThanOrEqualTo(Driver.OVERRUN_BYTES);
    pair.server.link.receiving(true);
    assertThat(serverReceives(pair, rest, bytes)).isTrue();
  }

  @Test
  void shouldServeMoreSocketsThanThereAreBuffers() throws IOException {
    byte[] bytes = randomBytes(40_000);
    for (int i = 0; i < 3 * ProvidedBuffers.COUNT; i++) {
      assertThat(connect().client.write(ByteBuffer.wrap(bytes))).isEqualTo(bytes.length);
    }
    for (Pair pair : pairs) {
      assertThat(serverReceives(pair, ByteBuffer.allocate(0), bytes)).isTrue();
      pair.server.send(bytes, bytes.length);
    }
    for (Pair pair : pairs) {
      assertThat(clientReads(pair, bytes)).isTrue();
    }
  }

  @Test
  void aHalfClosedClientShouldReceiveAllOutput() throws IOException {
    Pair pair = connect();
    pair.client.write(ByteBuffer.wrap(new byte[] {7}));
    pair.client.shutdownOutput();
    pollUntil(() -> pair.server.inputEnded);
    assertThat(pair.server.received.toByteArray()).containsExactly(7);
    byte[] bytes = randomBytes(MORE_THAN_A_SOCKET_HOLDS);
    pair.server.send(bytes, bytes.length);
    assertThat(clientReads(pair, bytes)).isTrue();
  }

  @Test
  void aStalledHalfClosedClientShouldNotCauseABusyLoop() throws Exception {
    Pair pair = connect();
    pair.client.shutdownOutput();
    pollUntil(() -> pair.server.inputEnded);
    pair.server.send(new byte[MORE_THAN_A_SOCKET_HOLDS], MORE_THAN_A_SOCKET_HOLDS);
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS)
        .execute(() -> {
          done.set(true);
          driver.wake();
        });
    int polls = 0;
    for (; !done.get(); polls++) {
      driver.poll(Wait.INDEFINITELY);
    }
    assertThat(polls).as("only those that fill the socket").isLessThan(50);
  }

  @Test
  void aShortRequestShouldNotWaitUntilBulkWritersHaveFinished() throws IOException {
    Pair quiet = connect();
    List<Pair> writers = new ArrayList<>();
    for (int i = 0; i < ProvidedBuffers.COUNT; i++) {
      writers.add(connect());
      writers.getLast().client.setOption(StandardSocketOptions.SO_SNDBUF, 1 << 20);
    }
    ByteBuffer bulk = ByteBuffer.allocateDirect(256 * 1024);
    for (int polls = 0; quiet.server.received.size() == 0; polls++) {
      assertThat(polls).as("polls; each writer has had a turn after a few").isLessThan(20);
      for (Pair writer : writers) {
        writer.client.write(bulk.clear());
        writer.server.received.reset();
      }
      if (polls == 3) {
        quiet.client.write(ByteBuffer.wrap(new byte[] {7}));
      }
      driver.poll(Wait.BRIEFLY);
    }
  }

  @Test
  void shouldDetectAConnectionResetEvenIfItHappensBeforeAccept() throws IOException {
    SocketChannel early = SocketChannel.open(address);
    reset(early);
    Pair before = accept(early);
    Pair after = connect();
    driver.poll(Wait.NEVER);
    reset(after.client);
    for (Pair pair : List.of(before, after)) {
      pollUntil(() -> pair.server.inputEnded || pair.server.closeCalls > 0);
    }
    assertThat(after.server.received.size()).isEqualTo(3);
  }

  private static void reset(SocketChannel client) throws IOException {
    client.write(ByteBuffer.wrap(new byte[3]));
    client.setOption(StandardSocketOptions.SO_LINGER, 0);
    client.close();
  }

  @Test
  void aBlockedSendShouldAbortWhenTheClientDisconnects() throws IOException {
    Pair pair = connect();
    pair.server.link.receiving(false);
    pair.server.send(new byte[MORE_THAN_A_SOCKET_HOLDS], MORE_THAN_A_SOCKET_HOLDS);
    for (int i = 0; i < 20; i++) {
      driver.poll(Wait.NEVER);
    }
    pair.client.close();
    pollUntil(() -> pair.server.closeCalls > 0);
    assertThat(pair.server.hasSentAll()).isFalse();
  }

  @Test
  void closeShouldDeliverSentBytesAndNotifyTheEndpointAsynchronously() throws IOException {
    Pair pair = connect();
    byte[] bytes = randomBytes(100);
    pair.server.send(bytes, bytes.length);
    pair.server.link.close();
    assertThat(pair.server.closeCalls).isZero();
    assertThat(clientReads(pair, bytes)).isTrue();
    pollUntil(() -> pair.client.read(ByteBuffer.allocate(1)) < 0);
  }

  @Test
  void wakeShouldInterruptTheCurrentOrNextPoll() throws InterruptedException {
    for (int i = 0; i < 100; i++) {
      Thread waker = Thread.ofPlatform().start(driver::wake);
      driver.poll(Wait.INDEFINITELY);
      waker.join();
    }
    assertThat(driver.wake()).isTrue();
    driver.poll(Wait.INDEFINITELY);
  }

  @Test
  void aTcpSocketShouldReportLocalAndRemoteAddresses() throws IOException {
    Pair pair = connect();
    assertThat(pair.server.link.socket().local()).isEqualTo(address);
    assertThat(pair.server.link.socket().remote()).isEqualTo(pair.client.getLocalAddress());
    assertThatThrownBy(() -> transport.listen(address, 1))
        .hasMessage("bind: Address already in use");
  }

  @Test
  void aUnixSocketShouldCarryBytesBothWays(@TempDir Path directory) throws IOException {
    listener.close();
    address = UnixDomainSocketAddress.of(directory.resolve("s"));
    listener = transport.listen(address, 16);
    Pair pair = connect();
    assertThat(pair.server.link.socket().remote()).isNull();
    byte[] bytes = randomBytes(1 << 20);
    assertThat(serverReceives(pair, direct(bytes), bytes)).isTrue();
    pair.server.send(bytes, 5_000);
    assertThat(clientReads(pair, bytes)).isTrue();
    listener.interrupt();
    assertThatThrownBy(() -> listener.accept(() -> new KeepAlive(0)))
        .isInstanceOf(IOException.class);
  }
}
