package dev.millrace.embedded;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.process.ServerProcess;
import io.lettuce.core.RedisClient;
import io.netty.buffer.ByteBuf;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import redis.clients.jedis.Jedis;

/** Tests the embedded server. */
@Timeout(60)
@Tag("server")
@ExtendWith(MillraceExtension.class)
class MillraceTest {
  private static final int USAGE = 1;
  private static final int TIMEOUT_MILLIS = 30_000;

  /** An application with no dependencies, which a test runs in a separate JVM. */
  static final class Program {
    private Program() {}

    public static void main(String[] arguments) throws IOException {
      try (Millrace server = Millrace.with("appendonly", "yes").start();
          Socket client = new Socket(server.host(), server.port())) {
        client.getOutputStream().write("EVAL \"return 6*7\" 0\r\n".getBytes(US_ASCII));
        System.out.println("reply " + new String(client.getInputStream().readNBytes(3), US_ASCII));
      }
    }
  }

  /**
   * Connects with a long timeout, because a busy build machine can exceed the Jedis default of 2 s.
   */
  static Jedis connect(Millrace server) {
    return new Jedis(server.uri(), TIMEOUT_MILLIS);
  }

  @Test
  void shouldSayThatItNeedsLinux() {
    String system = System.setProperty("os.name", "Mac OS X");
    try {
      assertThatThrownBy(() -> Millrace.with("appendonly", "no").start().close())
          .hasMessageContainingAll("needs Linux", "Mac OS X", "container");
    } finally {
      System.setProperty("os.name", system);
    }
  }

  @Test
  @Tag("quick")
  void shouldServeJedisAndLettuce(Millrace server) {
    try (Jedis jedis = connect(server);
        RedisClient lettuce = RedisClient.create(server.uri().toString())) {
      jedis.set("who", "Ada");
      assertThat(lettuce.connect().sync().get("who")).isEqualTo("Ada");
    }
  }

  @Test
  void shouldLoadZstdInTheIsolatedClassLoader(@TempDir Path directory) {
    try (Millrace server =
            Millrace.in(directory)
                .with("appendonly", "yes")
                .with("aof-compression", "yes")
                .start();
        Jedis client = connect(server)) {
      client.set("text", "word ".repeat(1000));
      client.bgrewriteaof();
      await()
          .atMost(Duration.ofMillis(TIMEOUT_MILLIS))
          .until(() -> client.info("replication").contains("log_compressed_segments:1"));
    }
  }

  @Test
  void shouldPersistDataAcrossRestarts(@TempDir Path directory) {
    try (Millrace server = Millrace.in(directory).with("databases", "3").start();
        Jedis client = connect(server)) {
      client.select(2);
      client.set("who", "Grace");
    }
    try (Millrace server = Millrace.in(directory).start();
        Jedis client = connect(server)) {
      client.select(2);
      assertThat(client.get("who")).isEqualTo("Grace");
    }
  }

  @Test
  void shouldSaveAnRdbOnCloseWhenAofIsOff(@TempDir Path directory) {
    Millrace.Setup saving =
        Millrace.in(directory).with("appendonly", "no").with("save", "3600", "1000");
    try (Millrace server = saving.start();
        Jedis client = connect(server)) {
      client.set("who", "Hedy");
    }
    try (Millrace server = saving.start();
        Jedis client = connect(server)) {
      assertThat(client.get("who")).isEqualTo("Hedy");
    }
  }

  @Test
  void shouldStartAndCloseCompletelyOnAnInterruptedThread(@TempDir Path directory) {
    Millrace.Setup saving =
        Millrace.in(directory).with("appendonly", "no").with("save", "3600", "1000");
    Thread.currentThread().interrupt();
    try (Millrace server = saving.start();
        Jedis client = connect(server)) {
      assertThat(Thread.interrupted()).isTrue();
      client.set("who", "Hedy");
      Thread.currentThread().interrupt();
    }
    assertThat(Thread.interrupted()).isTrue();

    try (Millrace server = saving.start();
        Jedis client = connect(server)) {
      assertThat(client.get("who")).isEqualTo("Hedy");
    }
  }

  @Test
  void shouldDeleteItsTemporaryDirectoryOnClose() {
    Path directory;
    try (Millrace server = Millrace.with("appendonly", "yes").start()) {
      directory = server.directory();
      assertThat(directory).isNotEmptyDirectory();
    }
    assertThat(directory).doesNotExist();
  }

  @Test
  void shouldCreateItsDirectory(@TempDir Path parent) {
    try (Millrace server = Millrace.in(parent.resolve("var/data")).start()) {
      assertThat(server.directory()).isEqualTo(parent.resolve("var/data")).isNotEmptyDirectory();
    }
  }

  @Test
  void shouldServeTheChangeStreamFromATemporaryDirectory() {
    try (Millrace server = Millrace.with("change-stream-key", "changes").start();
        Jedis client = connect(server)) {
      client.set("who", "Ada");
      await()
          .untilAsserted(
              () -> assertThat(client.xrange("changes", "-", "+").toString()).contains("Ada"));
    }
  }

  @Test
  void shouldServeHttpAndClusterClients() throws IOException {
    int httpPort = ServerProcess.freePort();
    try (Millrace server =
            Millrace.with("cluster-enabled", "yes").with("http-port", "" + httpPort).start();
        Jedis client = connect(server)) {
      client.clusterAddSlotsRange(0, 16383);
      await().until(() -> client.clusterInfo().contains("cluster_state:ok"));
      assertThat(client.set("who", "Ada")).isEqualTo("OK");
      URI metrics = URI.create("http://127.0.0.1:" + httpPort + "/metrics");
      try (InputStream body = metrics.toURL().openStream()) {
        assertThat(new String(body.readAllBytes(), US_ASCII)).contains("redis_connected_clients");
      }
    }
  }

  @Test
  void shouldShareNothingButSlf4jWithTheApplication() throws Exception {
    ClassLoader loader = ServerClassLoader.shared();

    assertThat(loader.loadClass(ByteBuf.class.getName())).isNotSameAs(ByteBuf.class);
    assertThat(loader.loadClass(Logger.class.getName())).isSameAs(Logger.class);
    assertThatThrownBy(() -> loader.loadClass(Jedis.class.getName()))
        .isInstanceOf(ClassNotFoundException.class);
    assertThat(loader.getResource("redis/clients/jedis/Jedis.class")).isNull();
  }

  @Test
  void shouldRestoreTheContextClassLoaderAfterAFailedStart(Millrace other) {
    ClassLoader before = Thread.currentThread().getContextClassLoader();

    assertThatThrownBy(() -> Millrace.with("port", "" + other.port()).start())
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContaining("Failed listening on port " + other.port());
    assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(before);
  }

  @Test
  void shouldNameAnUnknownDirective() {
    assertThatThrownBy(() -> Millrace.with("maxmemry", "1mb").start())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("maxmemry");
  }

  @Test
  void shouldReportAllMissingJvmFlags() throws Exception {
    String error = run(List.of(), USAGE);
    assertThat(error).contains("Millrace needs these JVM flags");
    List<String> flags =
        List.of(
            error.substring(error.indexOf("--")).lines().findFirst().orElseThrow().split(" ", -1));

    assertThat(run(flags, 0)).contains("reply :42").doesNotContain("WARNING");
  }

  private static Path location(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }

  private static String run(List<String> flags, int status) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(flags);
    String classPath = location(Millrace.class) + File.pathSeparator + location(Program.class);
    command.addAll(List.of("-cp", classPath, Program.class.getName()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(status);
    return output;
  }
}
