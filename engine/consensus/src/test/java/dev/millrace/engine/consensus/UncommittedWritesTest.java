package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a write reaches subscribers and external replicas only after it is committed. */
@Timeout(300)
@Tag("server")
@Tag("long")
class UncommittedWritesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void shouldHideUncommittedWritesFromSubscribersAndStockReplicas() throws Exception {
    try (LiveGroup group =
            new LiveGroup(3, "--notify-keyspace-events", "E$", "--consensus-timeout", "9000");
        RealRedis stock = RealRedis.start()) {
      int leader = group.awaitLeader(2);
      int follower = (leader + 1) % 3;
      try (RespClient writer = group.node(leader).connect();
          RespClient atLeader = group.node(leader).connect();
          RespClient atFollower = group.node(follower).connect()) {
        atLeader.text("SUBSCRIBE", "__keyevent@0__:set");
        atFollower.text("SUBSCRIBE", "__keyevent@0__:set");
        // Kill a follower to keep the next write uncommitted for a while. The leader cannot commit
        // until that follower is removed from the in-sync replicas.
        group.node((leader + 2) % 3).kill();
        writer.send("SET", "order", "paid");
        stock.client().text("REPLICAOF", "127.0.0.1", group.node(leader).port());

        await()
            .during(Duration.ofSeconds(2))
            .atMost(TIMEOUT)
            .until(() ->
                !atLeader.hasInput()
                    && !atFollower.hasInput()
                    && !stock.client().text("GET", "order").contains("paid"));

        assertThat(RespClient.render(writer.read())).isEqualTo("OK");
        assertThat(RespClient.render(atLeader.read())).endsWith("order]");
        assertThat(RespClient.render(atFollower.read())).endsWith("order]");
        await().atMost(TIMEOUT).until(() -> stock.client().text("GET", "order").equals("paid"));
        assertThat(writer.text("SET", "order", "sent")).isEqualTo("OK");
        await().atMost(TIMEOUT).until(() -> stock.client().text("GET", "order").equals("sent"));
      }
    }
  }

  @Test
  void anExternalReplicaUsingCompressionShouldSeeOnlyCommittedWrites() throws Exception {
    try (LiveGroup group =
            new LiveGroup(3, "--repl-compression", "zstd", "--consensus-timeout", "9000");
        LiveServer other = LiveServer.start("--repl-compression", "zstd")) {
      int leader = group.awaitLeader(2);
      try (RespClient writer = group.node(leader).connect()) {
        other.follow(group.node(leader).port());
        assertThat(writer.text("SET", "order", "new")).isEqualTo("OK");
        await()
            .atMost(TIMEOUT)
            .ignoreExceptions()
            .until(() -> other.client().text("GET", "order").equals("new"));
        group.node((leader + 2) % 3).kill();
        writer.send("SET", "order", "paid");

        await()
            .during(Duration.ofSeconds(2))
            .atMost(TIMEOUT)
            .until(() -> other.client().text("GET", "order").equals("new"));

        assertThat(RespClient.render(writer.read())).isEqualTo("OK");
        await().atMost(TIMEOUT).until(() -> other.client().text("GET", "order").equals("paid"));
        assertThat(List.of(other, group.node((leader + 1) % 3)))
            .allMatch(
                replica -> replica.info("replication").containsKey("master_link_compression"));
      }
    }
  }
}
