package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a two-master cluster as seen by clients and operators. The tests use {@code b} as a key and
 * as a hash tag, which maps to slot 3300.
 */
@Timeout(180)
@Tag("server")
@Tag("long")
class TwoMastersTest {
  private final TwoMasters cluster = new TwoMasters(LiveServer::startLean, LiveServer::startLean);
  private final RespClient first = cluster.first.client();
  private final RespClient second = cluster.second.client();

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aMigrationShouldCopyFunctionsAndRedirectBlockedClients() {
    first.text(
        "FUNCTION",
        "LOAD",
        "#!lua name=lib\nredis.register_function('one', function() return 1 end)");
    first.text("XGROUP", "CREATE", "b", "group", "$", "MKSTREAM");
    RespClient reader = cluster.first.connect();
    reader.send("XREADGROUP", "GROUP", "group", "c", "BLOCK", 0, "STREAMS", "b", ">");
    awaitText(first, "blocked_clients:1", "INFO", "clients");

    TwoMasters.awaitState(cluster.second, TwoMasters.move(cluster.second, 3300, 3300), "completed");

    assertThat(reader.readWire()).startsWith("-MOVED 3300");
    assertThat(second.text("FCALL", "one", 1, "b")).isEqualTo("1");
  }

  @Test
  void shouldSupportClusterFeaturesNewerThanRedis70() {
    first.text("RPUSH", "b", "x", "y");
    first.text("MSET", "{b}x", 2, "{b}y", 1);
    first.text(
        "CONFIG",
        "SET",
        "cluster-announce-client-ipv4",
        "127.0.9.9",
        "cluster-announce-client-port",
        7390);

    assertThat(first.text("SORT", "b", "BY", "{b}*")).isEqualTo("[y, x]");
    assertThat(first.wire("SORT", "b", "BY", "{a}*")).startsWith("-ERR BY option of SORT denied");
    assertThat(first.text("CLUSTER", "SLOT-STATS", "ORDERBY", "key-count", "LIMIT", 1))
        .isEqualTo("[[3300, [key-count, 3]]]");
    assertThat(first.text("CLUSTER", "MYSHARDID"))
        .hasSize(40)
        .isNotEqualTo(second.text("CLUSTER", "MYSHARDID"));
    awaitText(second, "-MOVED 3300 127.0.9.9:7390", "GET", "b");
  }

  @Test
  void askingShouldCoverTheCommandsOfOneScript() {
    second.text("CLUSTER", "SETSLOT", 3300, "IMPORTING", first.text("CLUSTER", "MYID"));
    String script = "return redis.call('INCR', 'b')";
    second.text("ASKING");
    assertThat(second.text("EVAL", script, 1, "b")).isEqualTo("1");
    second.text("ASKING");
    second.text("MULTI");
    second.text("EVAL", script, 1, "b");
    assertThat(second.text("EXEC")).isEqualTo("[2]");

    assertThat(second.wire("EVAL", script, 1, "a")).contains("non local key");
  }

  @Test
  void millraceOnceShouldRespectClusterRestrictions() {
    String session = first.text("MILLRACE", "SESSION");
    assertThat(first.text("MILLRACE", "ONCE", session, 1, "INCR", "b")).isEqualTo("1");
    assertThat(first.wire("MILLRACE", "ONCE", session, 2, "MOVE", "b", 1))
        .startsWith("-ERR MOVE is not allowed in cluster mode");
  }

  @Test
  void shouldAnswerOnTheBusWhileAScriptIsBusy() {
    first.text("CONFIG", "SET", "busy-reply-threshold", 10);
    cluster.first.connect().send("EVAL", "while true do end", 0);
    awaitText(first, "-BUSY", "PING");
    long before = pongsReceived();

    await().atMost(TwoMasters.TIMEOUT).pollInSameThread().until(() -> pongsReceived() > before + 2);

    assertThat(first.text("SCRIPT", "KILL")).isEqualTo("OK");
  }

  private long pongsReceived() {
    return Long.parseLong(
        second.text("CLUSTER", "INFO").replaceAll("(?s).*messages_pong_received:(\\d+).*", "$1"));
  }

  @Test
  void aMasterShouldFailOverBeforeShutdown() {
    ProcessPeer replica = cluster.replica(cluster.first, LiveServer::startLean);
    awaitText(first, "slave", "CLUSTER", "NODES");
    awaitText(second, "slave", "CLUSTER", "NODES");
    first.text("CONFIG", "SET", "shutdown-on-sigterm", "failover");
    first.text("SET", "b", "kept");

    cluster.first.stop();

    assertThat(replica.client().text("ROLE")).startsWith("[master");
    awaitText(replica.client(), "kept", "GET", "b");
  }

  private static void awaitText(RespClient client, String part, Object... command) {
    await()
        .atMost(TwoMasters.TIMEOUT)
        .pollInSameThread()
        .until(() -> client.wire(command).contains(part));
  }
}
