package dev.millrace.engine.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.net.transport.TransportChoice;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a server process that runs out of file descriptors. */
@Timeout(60)
@Tag("long")
class FileDescriptorsTest {
  private static final String PING = "PING\r\n";
  // The server's file descriptor limit. It leaves room for the jars on the test class path, which
  // the JVM opens lazily.
  private static final int DESCRIPTORS = 360;
  private static final int WINDOWS = 8;
  private static final long WINDOW_MILLIS = 1500;

  @ParameterizedTest
  @EnumSource(
      value = TransportChoice.class,
      names = {"IO_URING", "EPOLL", "NIO"})
  void l7_shouldKeepServingWithoutSpinningWhenOutOfFileDescriptors(TransportChoice transport)
      throws Exception {
    List<String> command =
        List.of(
            "bash",
            "-c",
            "ulimit -n " + DESCRIPTORS + "; exec \"$@\"",
            "server",
            System.getProperty("java.home") + "/bin/java",
            "-Xmx128m",
            "-XX:+UseSerialGC",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
            FakeServerMain.class.getName(),
            transport.name(),
            "0",
            "1");
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    Deque<RawClient> clients = new ArrayDeque<>();
    try (BufferedReader output = process.inputReader(StandardCharsets.US_ASCII)) {
      int port = portIn(output);
      RawClient first = new RawClient(port);
      assertThat(first.send(PING).read(7)).isEqualTo("+PONG\r\n");
      for (int i = 0; i < DESCRIPTORS + 20; i++) {
        clients.add(new RawClient(port));
      }
      // Take the lowest CPU usage of several intervals. A busy loop uses a full core in every
      // interval, but the JIT compiler does so only briefly.
      Duration minCpu = Duration.ofDays(1);
      for (int window = 0; window < WINDOWS && minCpu.toMillis() >= WINDOW_MILLIS / 2; window++) {
        Duration used = cpuWhileServing(process, first);
        minCpu = used.compareTo(minCpu) < 0 ? used : minCpu;
      }
      assertThat(minCpu).isLessThan(Duration.ofMillis(WINDOW_MILLIS / 2));
      // The server must have closed the connections that exceeded its descriptor limit. It must
      // accept new connections again once descriptors are free.
      try (RawClient refused = clients.removeLast()) {
        assertThat(refused.readRemaining(5000).closed()).isTrue();
      }
      closeAll(clients);
      await().untilAsserted(() -> assertThat(isServed(port)).isTrue());
      first.close();
    } finally {
      closeAll(clients);
      process.destroyForcibly().waitFor();
    }
  }

  /** Reads the port, which the server prints on a separate line among its log output. */
  private static int portIn(BufferedReader output) throws IOException {
    String line = Objects.requireNonNull(output.readLine());
    while (!line.matches("\\d+")) {
      line = Objects.requireNonNull(output.readLine());
    }
    return Integer.parseInt(line);
  }

  private static Duration cpuWhileServing(Process process, RawClient client) throws Exception {
    Duration before = cpu(process);
    long begin = System.nanoTime();
    while (System.nanoTime() - begin < TimeUnit.MILLISECONDS.toNanos(WINDOW_MILLIS)) {
      assertThat(client.send(PING).read(7)).isEqualTo("+PONG\r\n");
      process.waitFor(20, TimeUnit.MILLISECONDS);
    }
    return cpu(process).minus(before);
  }

  private static boolean isServed(int port) throws IOException {
    try (RawClient client = new RawClient(port)) {
      return client.send(PING).read(7).equals("+PONG\r\n");
    }
  }

  private static Duration cpu(Process process) {
    return process.info().totalCpuDuration().orElseThrow();
  }

  private static void closeAll(Deque<RawClient> clients) throws IOException {
    RawClient client;
    while ((client = clients.poll()) != null) {
      client.close();
    }
  }
}
