package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.net.transport.TransportChoice;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests requests that are pipelined behind a blocked or suspended command. Runs on each transport.
 */
@Timeout(60)
@ParameterizedClass
@EnumSource(names = {"IO_URING", "EPOLL", "NIO"})
@Tag("slow")
class WaitingRequestsTest {
  private static final int MORE_THAN_SOCKETS_HOLD = 12 << 20;
  private static final int LIMIT_BYTES = 1 << 20;

  @Parameter TransportChoice transport = TransportChoice.NIO;

  private FakeExecutor server;
  private RawClient client;
  private Connection connection;

  private record Pipeline(String requests, String replies) {
    /**
     * Generates a pipeline of ECHO commands and a long run of empty lines. Some commands are larger
     * than {@link ReadAhead#CHUNK_BYTES}.
     */
    static Pipeline of(int bytes) {
      SplittableRandom random = new SplittableRandom(51);
      StringBuilder requests = new StringBuilder();
      StringBuilder replies = new StringBuilder();
      for (int i = 0; requests.length() < bytes; i++) {
        String word =
            i + "x".repeat(i % 9_000 == 4_000 ? 3 * ReadAhead.CHUNK_BYTES : random.nextInt(300));
        String bulk = "$" + word.length() + "\r\n" + word + "\r\n";
        requests.append("\r\n".repeat(i == 5_000 ? ReadAhead.CHUNK_BYTES : 0));
        requests.append("*2\r\n$4\r\nECHO\r\n").append(bulk);
        replies.append(bulk);
      }
      return new Pipeline(requests.toString(), replies.toString());
    }
  }

  @BeforeEach
  void connect() throws IOException {
    server = FakeExecutor.on(transport);
    client = new RawClient(server.server.port());
    client.socket.setSendBufferSize(1 << 16);
    until(() -> !server.connected.isEmpty());
    connection = Objects.requireNonNull(server.connected.peek());
  }

  @AfterEach
  void closeWithoutLeaks() throws IOException {
    client.close();
    server.close();
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(2)).atMost(Duration.ofSeconds(30)).until(condition);
  }

  private void begin(String waitingCommand) throws IOException {
    client.send(waitingCommand + "\r\n");
    until(() -> server.commands.get() == 1);
  }

  private void assertReplies(String expected) throws IOException {
    assertThat(client.read(expected.length()).equals(expected)).as("the replies").isTrue();
  }

  @Test
  void aClientThatHalfClosesBeforeReadingShouldGetEveryReply() throws Exception {
    Pipeline pipeline = Pipeline.of(MORE_THAN_SOCKETS_HOLD);
    begin("STALL");
    client.send(pipeline.requests).socket.shutdownOutput();
    until(() -> connection.inputBytes() == pipeline.requests.length());
    server.unpark(connection);

    assertReplies(pipeline.replies);
    assertThat(client.readRemaining(RawClient.TIMEOUT_MILLIS))
        .isEqualTo(new RawClient.Answer("", true));
  }

  @Test
  void aPipelineAfterABlockedCommandShouldBeBufferedAndRunInOrder() throws Exception {
    Pipeline pipeline = Pipeline.of(MORE_THAN_SOCKETS_HOLD);
    client.send("PARK\r\n" + pipeline.requests);
    server.unpark(connection);

    assertReplies(pipeline.replies);
  }

  @Test
  void disconnectingABlockedClientShouldCancelItsPipeline() throws Exception {
    begin("PARK");
    client.send("PING\r\n".repeat(MORE_THAN_SOCKETS_HOLD / 6)).close();

    until(() -> server.disconnected.size() == 1);
    assertThat(server.commands.get()).isOne();
    assertThat(server.server.batchesMapped()).as("short commands are not indexed").isLessThan(5);
  }

  @Test
  void aHalfCloseShouldNotCancelAPipelineThatIsWaitingForTheServer() throws Exception {
    begin("HOLD");
    client.send("PING\r\n").socket.shutdownOutput();
    until(connection.intake()::dependsOnWait);
    server.unpark(connection);

    assertThat(client.readRemaining(RawClient.TIMEOUT_MILLIS))
        .isEqualTo(new RawClient.Answer("+PONG\r\n", true));
  }

  @Test
  void l7_aBlockedClientShouldBeClosedAtTheQueryBufferLimit() throws Exception {
    server.limits.queryBufferBytes(LIMIT_BYTES);
    begin("PARK");
    assertThat(catchThrowable(() -> client.send("PING\r\n".repeat(MORE_THAN_SOCKETS_HOLD))))
        .isInstanceOf(IOException.class);

    until(() -> server.disconnected.size() == 1);
    assertThat(connection.wasClosedForInputLimit()).isTrue();
    assertThat(connection.bytesRead()).isLessThan(2 * LIMIT_BYTES);
  }

  @Test
  void l7_aSlowReaderAtTheQueryBufferLimitShouldBeThrottledInsteadOfClosed() throws Exception {
    server.limits.queryBufferBytes(LIMIT_BYTES);
    begin("STALL");
    FutureTask<RawClient> sending = new FutureTask<>(() -> client.send("PING\r\n".repeat(500_000)));
    new Thread(sending).start();
    until(connection::isInputOverLimit);
    await().during(Duration.ofMillis(50)).until(() -> connection.bytesRead() < 2 * LIMIT_BYTES);
    server.unpark(connection);

    assertReplies("+PONG\r\n".repeat(500_000));
    sending.get();
  }

  @Test
  void shouldDrainInputAfterQuit() throws Exception {
    assertIgnoredAfter("QUIT\r\n");
  }

  @Test
  void shouldDrainInputAfterAProtocolError() throws Exception {
    assertIgnoredAfter("*x\r\n");
  }

  private void assertIgnoredAfter(String last) throws IOException {
    String header = "$" + MORE_THAN_SOCKETS_HOLD + "\r\n";
    client.send("BIG " + MORE_THAN_SOCKETS_HOLD + "\r\n" + last);
    client.send("PING\r\n".repeat(MORE_THAN_SOCKETS_HOLD / 6));

    assertReplies(header);
    assertThat(connection.inputBytes()).isZero();
    assertThat(server.commands.get()).isLessThanOrEqualTo(2);
  }
}
