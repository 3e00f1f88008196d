package dev.millrace.engine.persistence.pressure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what clients see while the server cannot write to its AOF at all. */
@Tag("server")
@Timeout(120)
class StalledDiskTest {
  @TempDir Path directory;
  private final AtomicReference<PluginContext> context = new AtomicReference<>();
  private final List<AutoCloseable> open = new ArrayList<>();

  private InProcessServer start(String... directives) {
    Plugin spy =
        new Plugin() {
          @Override
          public void initialize(PluginContext server) {
            context.set(server);
          }
        };
    InProcessServer server =
        closedLater(InProcessServer.start(directory, new Plugins(List.of(spy)), directives));
    server.client().text("SET", "before", "kept");
    server.client().text("WAITAOF", 1, 0, 0);
    return server;
  }

  private <T extends AutoCloseable> T closedLater(T resource) {
    open.addFirst(resource);
    return resource;
  }

  /**
   * Simulates a stalled disk, by starting a base snapshot that reserves more space than the volume
   * has. AOF writes stall until the returned snapshot is closed.
   */
  private BaseDraft stall() throws IOException {
    SegmentedLog log = Objects.requireNonNull(context.get()).replication().aof().require();
    return closedLater(log.drafts().newBase(log.writtenOffset(), Long.MAX_VALUE / 2));
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  private static long field(RespClient client, String name) {
    return client
        .text("INFO")
        .lines()
        .filter(line -> line.startsWith(name + ":"))
        .mapToLong(line -> Long.parseLong(line.substring(name.length() + 1).strip()))
        .findFirst()
        .orElseThrow();
  }

  private static void awaitStall(RespClient client) {
    await().pollInSameThread().until(() -> field(client, "write_stall_current_microseconds") > 0);
  }

  @Test
  void shouldBlockWritersAndServeOtherClients() throws IOException {
    InProcessServer server = start();
    RespClient other = server.client();
    RespClient writer = closedLater(server.connect());
    BaseDraft stall = stall();
    closedLater(server.connect()).send("INCR", "n");
    awaitStall(other);

    writer.send("INCR", "n");
    writer.send("GET", "n");
    await().pollInSameThread().until(() -> field(other, "blocked_clients") == 1);

    assertThat(other.text("PING")).isEqualTo("PONG");
    assertThat(other.text("GET", "n")).isEqualTo("1");
    assertThat(other.text("PUBLISH", "channel", "message")).isEqualTo("0");
    assertThat(field(other, "aof_buffer_length")).isPositive();
    assertThat(field(other, "aof_durable_lag_bytes")).isPositive();
    assertThat(writer.hasInput()).isFalse();

    stall.close();

    assertThat(RespClient.render(writer.read())).isEqualTo("2");
    assertThat(RespClient.render(writer.read())).isEqualTo("2");
    assertThat(field(other, "write_stalls")).isPositive();
  }

  @Test
  void shouldExecuteStalledWritesAfterTheClientDisconnects() throws IOException {
    InProcessServer server = start();
    RespClient other = server.client();
    BaseDraft stall = stall();
    closedLater(server.connect()).send("SET", "first", "v");
    awaitStall(other);
    try (RespClient disconnecting = server.connect()) {
      disconnecting.send("INCR", "n");
      await().pollInSameThread().until(() -> field(other, "blocked_clients") == 1);
      disconnecting.send("INCR", "n");
    }
    await()
        .pollInSameThread()
        .during(Duration.ofMillis(100))
        .until(() -> field(other, "blocked_clients") == 1);

    stall.close();

    await().pollInSameThread().until(() -> "2".equals(other.text("GET", "n")));
    await().pollInSameThread().until(() -> field(other, "connected_clients") == 2);
  }

  @Test
  void shouldBlockScriptsAndTransactionsThatWrite() throws IOException {
    InProcessServer server = start();
    RespClient other = server.client();
    RespClient transaction = closedLater(server.connect());
    RespClient script = closedLater(server.connect());
    other.text("EVAL", "return 1", 0);
    transaction.text("MULTI");
    transaction.text("INCR", "n");
    BaseDraft stall = stall();
    closedLater(server.connect()).send("SET", "first", "v");
    awaitStall(other);

    transaction.send("EXEC");
    script.send("EVAL", "return redis.call('incr', 'n')", 0);
    await().pollInSameThread().until(() -> field(other, "blocked_clients") == 2);

    assertThat(other.text("EVAL_RO", "return redis.call('exists', 'n')", 0)).isEqualTo("0");
    stall.close();
    await().pollInSameThread().until(() -> "2".equals(other.text("GET", "n")));
  }

  @Test
  void repliesShouldWaitForTheAof() throws IOException {
    InProcessServer server = start();
    RespClient other = server.client();
    RespClient writer = closedLater(server.connect());
    BaseDraft stall = stall();

    writer.send("SET", "k", "v");
    awaitStall(other);

    assertThat(other.text("GET", "before")).isEqualTo("kept");
    assertThat(writer.hasInput()).isFalse();
    stall.close();
    assertThat(RespClient.render(writer.read())).isEqualTo("OK");
    assertThat(field(other, "aof_buffer_length")).isZero();
  }

  @Test
  void appendfsyncAlwaysShouldDelayReadsButNotPing() throws IOException {
    InProcessServer server = start("--appendfsync", "always");
    RespClient other = server.client();
    RespClient writer = closedLater(server.connect());
    RespClient reader = closedLater(server.connect());
    BaseDraft stall = stall();
    writer.send("SET", "k", "v");
    awaitStall(other);

    reader.send("GET", "k");
    await().pollInSameThread().until(() -> field(other, "keyspace_hits") == 1);

    assertThat(other.text("PING")).isEqualTo("PONG");
    assertThat(writer.hasInput()).isFalse();
    assertThat(reader.hasInput()).as("it has seen a write that is not durable").isFalse();
    stall.close();
    assertThat(RespClient.render(writer.read())).isEqualTo("OK");
    assertThat(RespClient.render(reader.read())).isEqualTo("v");
  }

  @Test
  void shouldNotApplyTheIdleTimeoutWhileAReplyWaitsForTheDisk() throws IOException {
    InProcessServer server = start();
    RespClient other = server.client();
    RespClient writer = closedLater(server.connect());
    BaseDraft stall = stall();
    writer.send("SET", "k", "v");
    awaitStall(other);
    closedLater(server.connect()).text("CLIENT", "SETNAME", "idle");

    other.text("CONFIG", "SET", "timeout", "1");
    await().pollInSameThread().until(() -> !other.text("CLIENT", "LIST").contains("name=idle"));
    stall.close();

    assertThat(RespClient.render(writer.read())).isEqualTo("OK");
  }

  @Test
  void shouldNotBlockWritersWhenAppendonlyIsOff() throws IOException {
    InProcessServer server = start();
    RespClient client = server.client();
    client.text("CONFIG", "SET", "appendonly", "no");
    stall();

    for (int i = 1; i <= 3; i++) {
      assertThat(client.text("INCR", "n")).isEqualTo(Integer.toString(i));
      client.text("DEBUG", "SLEEP", "0.02");
    }
  }
}
