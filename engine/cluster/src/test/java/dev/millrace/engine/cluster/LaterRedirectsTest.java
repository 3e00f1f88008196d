package dev.millrace.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the Redis 7.4 changes to cluster redirection in scripts and transactions. */
@Timeout(120)
@Tag("server")
class LaterRedirectsTest {
  private static InProcessServer node(int busPort) {
    return InProcessServer.start(
        "--redis-version", "7.4",
        "--cluster-enabled", "yes",
        "--cluster-port", Integer.toString(busPort),
        "--cluster-require-full-coverage", "no");
  }

  private static void awaitReply(RespClient client, String part, Object... command) {
    await().atMost(Duration.ofSeconds(60)).until(() -> client.wire(command).contains(part));
  }

  @Test
  void anInvalidNumkeysShouldReturnAnArgumentError() {
    try (InProcessServer node = node(ServerProcess.freePort())) {
      assertThat(node.client().wire("EVAL", "return", 5, "a")).startsWith("-ERR Number of keys");
      assertThat(node.client().wire("ZUNION", "x", "a")).startsWith("-ERR value is not an integer");
    }
  }

  @Test
  void scriptsAndTransactionsShouldFollowRedis74SlotRules() {
    int busPort = ServerProcess.freePort();
    try (InProcessServer masterNode = node(busPort);
        InProcessServer replicaNode = node(ServerProcess.freePort())) {
      RespClient master = masterNode.client();
      RespClient replica = replicaNode.client();
      // The keys a, b and c are in the slots 15495, 3300 and 7365.
      master.text("CLUSTER", "ADDSLOTSRANGE", 0, 14000);
      replica.text("CLUSTER", "MEET", "127.0.0.1", masterNode.port(), busPort);
      String replicaId = replica.text("CLUSTER", "MYID");
      awaitReply(master, "+OK", "CLUSTER", "SETSLOT", 3300, "MIGRATING", replicaId);
      awaitReply(master, "+OK", "SET", "c", 1);

      assertThat(master.wire("EVAL", "return redis.pcall('get', 'a')", 0))
          .startsWith("-ERR Script attempted to access a slot not served");
      assertThat(master.wire("EVAL", "return redis.pcall('mget', 'b', 'c')", 0))
          .startsWith("-ERR Command 'mget' in script attempted to access keys that don't hash");
      master.text("CLUSTER", "SETSLOT", 7365, "MIGRATING", replicaId);
      assertThat(master.wire("EVAL", "return redis.pcall('mget', 'c', '{c}2')", 0))
          .startsWith("-ERR Unable to execute command 'mget' in script because undeclared keys");
      master.text("CLUSTER", "SETSLOT", 3300, "STABLE");
      master.text("CLUSTER", "SETSLOT", 7365, "STABLE");

      awaitReply(replica, "+OK", "CLUSTER", "REPLICATE", master.text("CLUSTER", "MYID"));
      awaitReply(replica, "master_link_status:up", "INFO", "replication");
      awaitReply(replica, ":0\r", "SPUBLISH", "b", "m");
      replica.text("MULTI");
      replica.text("SPUBLISH", "b", "m");
      assertThat(replica.text("EXEC")).isEqualTo("[0]");
    }
  }
}
