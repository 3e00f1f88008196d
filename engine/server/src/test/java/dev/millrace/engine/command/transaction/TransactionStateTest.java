package dev.millrace.engine.command.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Conversation;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests server state changes between MULTI and EXEC. */
@Timeout(60)
@SuppressWarnings("NullAway") // a null reply would fail the test anyway
@Tag("server")
class TransactionStateTest {
  @TempDir Path directory;

  @Test
  void execShouldAbortIfQueuedCommandsAreNoLongerAllowed() {
    try (Conversation talk = new Conversation(directory, 2)) {
      queue(talk, "SET", "k", "1");
      talk.call(1, "CONFIG", "SET", "min-replicas-to-write", "2");
      assertThat(talk.call(0, "EXEC")).contains("EXECABORT", "NOREPLICAS");
      queue(talk, "GET", "k");
      talk.call(0, "EXEC");
      talk.call(1, "CONFIG", "SET", "min-replicas-to-write", "0");

      queue(talk, "SET", "k", "1");
      talk.call(1, "CONFIG", "SET", "maxmemory", "1");
      assertThat(talk.call(0, "EXEC")).contains("EXECABORT", "OOM");
      talk.call(1, "CONFIG", "SET", "maxmemory", "0");
      queue(talk, "GET", "k");
      talk.call(1, "CONFIG", "SET", "maxmemory", "1");
      talk.call(0, "EXEC");
      talk.call(1, "CONFIG", "SET", "maxmemory", "0");
    }
  }

  @Test
  void execShouldAbortIfTheServerBecameAReplica() {
    try (Conversation talk = new Conversation(directory, 2)) {
      for (String[] command : new String[][] {{"GET", "k"}, {"SET", "k", "1"}, {"PING"}}) {
        String ours = execAfterDemotion(talk.ours(0), talk.ours(1), command);
        assertThat(ours).startsWith("-EXECABORT");
        assertThat(ours).isEqualTo(execAfterDemotion(talk.real(0), talk.real(1), command));
      }
    }
  }

  private static String execAfterDemotion(RespClient one, RespClient other, String... command) {
    other.wire("CONFIG", "SET", "replica-serve-stale-data", "no");
    one.wire("MULTI");
    one.wire((Object[]) command);
    other.wire("REPLICAOF", "127.0.0.1", "1");
    String reply = one.wire("EXEC");
    other.wire("REPLICAOF", "NO", "ONE");
    return reply;
  }

  @Test
  void multiShouldQueueLatencyResetAndSlowlogReset() {
    try (Conversation talk = new Conversation(directory, 1)) {
      talk.call(0, "MULTI");
      assertThat(talk.call(0, "LATENCY", "RESET")).contains("QUEUED");
      assertThat(talk.call(0, "SLOWLOG", "RESET")).contains("QUEUED");
      talk.call(0, "EXEC");
    }
  }

  private static void queue(Conversation talk, Object... command) {
    talk.call(0, "MULTI");
    talk.call(0, command);
    talk.call(0, "PING");
  }

  @Test
  void bgrewriteaofInATransactionShouldStartAfterExec() throws Exception {
    try (InProcessServer server =
        InProcessServer.start(directory, "--appendonly", "yes", "--appendfsync", "always")) {
      RespClient client = server.client();
      client.call("MULTI");
      client.call("INCR", "n");
      client.call("BGREWRITEAOF");
      client.call("INCR", "n");
      assertThat(client.text("EXEC")).contains("scheduled");
      while (!client.text("INFO", "persistence").contains("aof_rewrites:1")
          || !client.text("INFO", "persistence").contains("aof_rewrite_in_progress:0")) {
        Thread.onSpinWait();
      }
    }
    try (InProcessServer again = InProcessServer.start(directory, "--appendonly", "yes")) {
      assertThat(again.client().text("GET", "n")).isEqualTo("2");
    }
  }

  @Test
  void loweringMaxmemoryShouldEvictKeysEvenOnAnIdleServer() {
    try (InProcessServer server =
            InProcessServer.start(
                directory,
                "--appendonly",
                "no",
                "--maxmemory-policy",
                "allkeys-lru",
                "--notify-keyspace-events",
                "Ee");
        RespClient listener = RespClient.connect(server.port())) {
      listener.call("PSUBSCRIBE", "*");
      server.client().call("SET", "k", "v");
      server.client().call("CONFIG", "SET", "maxmemory", "1");

      assertThat(RespClient.render(listener.read())).contains("__keyevent@0__:evicted", "k");
    }
  }

  @Test
  void execShouldRunAContainerCommandWithoutASubcommand() {
    try (Conversation talk = new Conversation(directory, 1)) {
      String commands = talk.ours(0).wire("COMMAND");
      queue(talk, "COMMAND");
      assertThat(talk.ours(0).wire("EXEC")).isEqualTo("*2\r\n" + commands + "+PONG\r\n");
    }
  }
}
