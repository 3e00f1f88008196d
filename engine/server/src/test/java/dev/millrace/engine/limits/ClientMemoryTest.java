package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests client memory accounting, output buffer limits and {@code maxmemory-clients}. */
@Timeout(60)
@SuppressWarnings("NullAway") // a null reply would fail the test anyway
@Tag("server")
class ClientMemoryTest {
  private static final byte[] VALUE = new byte[200_000];

  @TempDir Path directory;

  private InProcessServer start(String... arguments) {
    String[] all = new String[arguments.length + 2];
    all[0] = "--appendonly";
    all[1] = "no";
    System.arraycopy(arguments, 0, all, 2, arguments.length);
    return InProcessServer.start(directory, all);
  }

  private static String line(InProcessServer server, String name) {
    return server
        .client()
        .text("CLIENT", "LIST")
        .lines()
        .filter(each -> each.contains(" name=" + name + " "))
        .findFirst()
        .orElse("");
  }

  private static long field(InProcessServer server, String name, String field) {
    return Long.parseLong(line(server, name).replaceAll(".* " + field + "=(\\d+) .*", "$1"));
  }

  private static RespClient named(InProcessServer server, String name) {
    RespClient client = RespClient.connect(server.port());
    client.call("CLIENT", "SETNAME", name);
    return client;
  }

  /**
   * Subscriptions, watched keys and blocked keys are stored on the Java heap. That heap is small,
   * and exhausting it terminates the server. A command with too many of them must therefore be
   * rejected.
   */
  @Test
  void l7_oneCommandShouldNotExhaustTheHeapWithClientState() {
    Object[] many = new Object[(int) (Runtime.getRuntime().maxMemory() / 16 / 100) + 10];
    Arrays.fill(many, "0");
    try (InProcessServer server = start()) {
      RespClient client = server.client();
      for (String command : List.of("SUBSCRIBE", "WATCH", "BLPOP")) {
        many[0] = command;
        assertThat(client.call(many))
            .isInstanceOfSatisfying(
                RespError.class, refused -> assertThat(refused.text()).startsWith("OOM "));
      }
      assertThat(client.call("CLIENT", "SETNAME", "n".repeat(4096))).isEqualTo("OK");
      assertThat(client.call("CLIENT", "SETNAME", "n".repeat(4097))).isInstanceOf(RespError.class);
      assertThat(client.text("PING")).isEqualTo("PONG");
    }
  }

  @Test
  void l7_anUnboundedReplyShouldDisconnectTheClientAtTheOutputLimit() {
    try (InProcessServer server = start("--client-output-buffer-limit", "normal 1mb 0 0")) {
      server.client().call("HSET", "hash", "f", VALUE);
      server.client().call("SADD", "set", VALUE);
      server.client().call("ZADD", "zset", "1", VALUE);
      for (String command :
          new String[] {"HRANDFIELD hash", "SRANDMEMBER set", "ZRANDMEMBER zset"}) {
        try (RespClient greedy = RespClient.connect(server.port())) {
          String[] args = command.split(" ");
          greedy.send(args[0], args[1], Long.toString(-(Long.MAX_VALUE / 2)));
          await().until(greedy::isAtEnd);
        }
      }

      assertThat(server.client().text("PING")).isEqualTo("PONG");
    }
  }

  @Test
  void l7_aReplyOverTheLimitShouldNotBePartiallySent() {
    try (InProcessServer server = start("--client-output-buffer-limit", "normal 100kb 0 0");
        RespClient client = RespClient.connect(server.port())) {
      client.call("SET", "k", VALUE);
      client.send("GET", "k");

      await().until(client::isAtEnd);
    }
  }

  @Test
  void shouldEvictTheLargestClientsWhenOverMaxmemoryClients() {
    try (InProcessServer server = start("--maxmemory-clients", "1mb");
        RespClient large = named(server, "large");
        RespClient small = named(server, "small");
        RespClient spared = named(server, "spared")) {
      spared.call("CLIENT", "NO-EVICT", "ON");
      spared.call("MULTI");
      spared.call("SET", "k", VALUE);
      small.call("MULTI");
      small.call("SET", "k", VALUE);
      large.call("MULTI");
      try {
        for (int i = 0; i < 6; i++) {
          large.send("SET", "k", VALUE);
        }
      } catch (UncheckedIOException closedAlready) {
        // Expected: the server may evict this client before it has sent its last command.
      }
      await().until(() -> line(server, "large").isEmpty());

      assertThat(line(server, "small")).contains(" multi=1 ");
      assertThat(line(server, "spared")).contains(" flags=xe ");
      assertThat(server.client().text("INFO", "stats")).contains("evicted_clients:1\r\n");
    }
  }

  @Test
  void clientListShouldReportQueryBufferAndMultiMemory() {
    try (InProcessServer server = start();
        RespClient sender = named(server, "sender");
        RespClient watcher = named(server, "watcher")) {
      sender.sendRaw(
          "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$500000\r\n".getBytes(StandardCharsets.US_ASCII));
      sender.sendRaw(VALUE);
      await().until(() -> field(server, "sender", "qbuf") > VALUE.length);
      watcher.call("WATCH", "key");
      watcher.call("MULTI");
      watcher.call("SET", "k", VALUE);

      assertThat(field(server, "sender", "tot-mem")).isGreaterThan(VALUE.length);
      assertThat(field(server, "watcher", "multi-mem")).isGreaterThan(VALUE.length);
      assertThat(field(server, "watcher", "tot-mem")).isGreaterThan(VALUE.length);
    }
  }

  @Test
  void clientBuffersShouldCountTowardsKeyEviction() {
    try (InProcessServer server =
            start("--maxmemory", "10mb", "--maxmemory-policy", "allkeys-random");
        RespClient sender = named(server, "sender")) {
      for (int i = 0; i < 20; i++) {
        server.client().call("SET", "key:" + i, VALUE);
      }
      assertThat(server.client().call("DBSIZE")).isEqualTo(20L);
      sender.sendRaw(
          "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$7500000\r\n".getBytes(StandardCharsets.US_ASCII));
      sender.sendRaw(new byte[7_000_000]);

      await().until(() -> (Long) server.client().call("DBSIZE") < 15);
    }
  }

  @Test
  void repliesAlreadySentShouldNotCauseEviction() {
    try (InProcessServer server = InProcessServer.start(directory, "--appendonly", "no")) {
      RespClient client = server.client();
      long limit = usedMemory(client) + 100 * 1024;
      client.text("CONFIG", "SET", "maxmemory", Long.toString(limit));
      client.text("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
      long usedBytes = 0;
      for (int i = 0; i < 5000 && usedBytes + 4096 <= limit; i++) {
        client.text("SET", "key:" + i, "x");
        // usedMemory() runs INFO, which has a large reply. After the reply is sent, it must no
        // longer count as used memory. Otherwise the next SET would evict keys too early.
        usedBytes = usedMemory(client);
      }
      assertThat(usedBytes).isGreaterThan(limit - 4096);
    }
  }

  @Test
  void thePipelineBeingExecutedShouldNotCountTowardsMaxmemory() {
    try (InProcessServer server = start()) {
      RespClient client = server.client();
      long limit = usedMemory(client) + 300 * 1024;
      client.text("CONFIG", "SET", "maxmemory", Long.toString(limit));
      String value = "v".repeat(100);
      boolean refused = false;
      for (int from = 0; !refused; from += 1000) {
        StringBuilder lines = new StringBuilder();
        for (int i = from; i < from + 1000; i++) {
          lines.append("SET key:").append(i).append(' ').append(value).append("\r\n");
        }
        client.sendRaw(lines.toString().getBytes(StandardCharsets.US_ASCII));
        for (int i = 0; i < 1000; i++) {
          refused |= !client.nextLine().equals("+OK");
        }
      }

      // Check that the OOM error did not come too early. The server buffers about 100 KB of
      // requests. If they counted towards maxmemory, about 100 KB would be free now. Up to 40 KB
      // may be free anyway, because a rehash may have just released its old table.
      assertThat(usedMemory(client)).isGreaterThan(limit - 40 * 1024);
    }
  }

  private static long usedMemory(RespClient client) {
    String info = client.text("INFO");
    String field = "\r\nused_memory:";
    int from = info.indexOf(field) + field.length();
    return Long.parseLong(info.substring(from, info.indexOf('\r', from)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"CLIENT KILL TYPE normal", "CONFIG SET maxmemory-clients 1mb"})
  void l7_aQuittingClientWithUnreadRepliesCanBeKilled(String remedy) {
    try (InProcessServer server = start();
        RespClient silent = RespClient.connect(server.port(), 4096)) {
      server.client().call("SET", "k", new byte[20_000]);
      silent.call("CLIENT", "SETNAME", "silent");
      silent.sendRaw(("GET k\r\n".repeat(1000) + "QUIT\r\n").getBytes(StandardCharsets.US_ASCII));
      await().until(() -> line(server, "silent").contains(" flags=c "));

      server.client().text((Object[]) remedy.split(" "));

      await().until(() -> line(server, "silent").isEmpty());
    }
  }
}
