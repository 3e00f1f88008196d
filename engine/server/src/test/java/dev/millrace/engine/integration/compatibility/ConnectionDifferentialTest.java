package dev.millrace.engine.integration.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.compatibility.SeededPipeline.Ending;
import dev.millrace.engine.integration.compatibility.SeededPipeline.Received;
import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.process.ServerProcess;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that random pipelines produce the same replies and data as on Redis 8.8. The pipelines
 * vary in size and in how the client reads the replies. Each ends with QUIT, a protocol error, a
 * half-close or a connection reset.
 *
 * <p>The test treats Redis differently in two ways. It sends QUIT instead of a half-close, because
 * Redis drops unsent replies on a half-close. It also never uses TLS with Redis, because Redis 8.8
 * sometimes closes a TLS connection if the client is slow to read its replies.
 */
@Tag("long")
@Tag("server")
@Timeout(600)
class ConnectionDifferentialTest {
  enum Wire {
    PLAIN("", ""),
    JAVA_TLS_1_2("java", "TLSv1.2"),
    JAVA_TLS_1_3("java", "TLSv1.3"),
    BORINGSSL_TLS_1_2("boringssl", "TLSv1.2"),
    BORINGSSL_TLS_1_3("boringssl", "TLSv1.3");

    private final String engine;
    private final String protocol;

    Wire(String engine, String protocol) {
      this.engine = engine;
      this.protocol = protocol;
    }
  }

  private record Side(Peer peer, Callable<Socket> connect) {}

  @TempDir Path directory;

  static Stream<Arguments> setups() {
    List<Arguments> setups = new ArrayList<>();
    for (String transport : List.of("io_uring", "epoll", "nio")) {
      for (Wire wire : Wire.values()) {
        setups.add(Arguments.of(transport, wire, setups.size()));
      }
    }
    return setups.stream();
  }

  @ParameterizedTest
  @MethodSource("setups")
  void pipelinesShouldMatchRedisForEveryKindOfDisconnect(String transport, Wire wire, int setup)
      throws Exception {
    Certificates certificates = new Certificates(directory);
    int ourPort = ServerProcess.freePort();
    List<String> ours = new ArrayList<>(List.of("--io-transport", transport));
    ours.addAll(List.of("--appendonly", "no", "--save", "", "--redis-version", "7.4"));
    if (wire != Wire.PLAIN) {
      String[] tls = {"--tls-auth-clients", "no", "--tls-protocols", wire.protocol};
      ours.addAll(List.of(certificates.serverArguments(ourPort, tls)));
      ours.addAll(List.of("--tls-engine", wire.engine));
    }
    try (RealRedis redis = LaterPeers.REDIS_8.start("--enable-debug-command", "yes");
        LiveServer millrace = LiveServer.startLean(ours.toArray(String[]::new))) {
      Side reference = side(redis, Wire.PLAIN, certificates, 0);
      Side tested = side(millrace, wire, certificates, ourPort);
      for (int i = 0; i < SeededPipeline.FIRST_LARGE; i++) {
        compare(new SeededPipeline(1000L * setup, i), reference, tested);
      }
      // A large pipeline takes seconds, so run only one per server configuration. The
      // configuration's index selects how the connection ends (QUIT, reset and so on), so that
      // every ending is tested.
      int large = SeededPipeline.FIRST_LARGE + setup % Ending.values().length;
      compare(new SeededPipeline(1000L * setup, large), reference, tested);
      assertThat(millrace.log()).doesNotContain("unexpected error", "Closing client");
    }
  }

  private static Side side(Peer peer, Wire wire, Certificates certificates, int tlsPort) {
    return new Side(
        peer,
        () ->
            wire == Wire.PLAIN
                ? new Socket(InetAddress.getLoopbackAddress(), peer.port())
                : certificates.connect(tlsPort, null));
  }

  private static void compare(SeededPipeline pipeline, Side redis, Side millrace) throws Exception {
    Received ours = run(millrace, pipeline, pipeline.ending());
    switch (pipeline.ending()) {
      case QUIT, PROTOCOL_ERROR ->
          assertThat(ours).as("%s", pipeline).isEqualTo(run(redis, pipeline, pipeline.ending()));
      case HALF_CLOSE ->
          assertThat(ours.followedBy("+OK\r\n"))
              .as("%s", pipeline)
              .isEqualTo(run(redis, pipeline, Ending.QUIT));
      case RESET -> {
        // After a connection reset, a server may have run any prefix of the pipeline. Find out how
        // many writes Millrace ran, and send only those to Redis. The datasets must then match.
        Object steps = millrace.peer.client().call("GET", SeededPipeline.STEPS_KEY);
        int done =
            steps == null
                ? 0
                : Integer.parseInt(millrace.peer.client().text("GET", SeededPipeline.STEPS_KEY));
        run(redis, pipeline.firstSteps(done), Ending.QUIT);
      }
    }
    assertThat(millrace.peer.digest()).as("data after %s", pipeline).isEqualTo(redis.peer.digest());
  }

  private static Received run(Side side, SeededPipeline pipeline, Ending ending) throws Exception {
    side.peer.client().call("FLUSHALL");
    long before = side.peer.infoNumber("stats", "total_connections_received");
    Received received;
    try (Socket socket = side.connect.call()) {
      await().until(() -> side.peer.infoNumber("stats", "total_connections_received") > before);
      received = pipeline.run(socket, ending);
    }
    await()
        .atMost(Duration.ofMinutes(1))
        .alias("the end of the client of " + pipeline)
        .until(() -> side.peer.infoNumber("clients", "connected_clients") == 1);
    return received;
  }
}
