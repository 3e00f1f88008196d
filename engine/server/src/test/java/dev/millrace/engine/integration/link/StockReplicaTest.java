package dev.millrace.engine.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.Conversation;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RawReplica;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Signals;
import dev.millrace.engine.testing.SteadyWriter;
import dev.millrace.engine.testing.Traffic;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a Millrace master with stock redis-server 7.0.15 replicas. */
@Timeout(180)
@Tag("server")
class StockReplicaTest {
  @Test
  void aStockReplicaShouldFullySyncAndThenReplicateWrites() {
    try (InProcessServer master = InProcessServer.start()) {
      RespClient client = master.client();
      Traffic.set(master.port(), "before", 500, 700, 500 * 700);
      client.text("SET", "forgotten", "soon", "PX", "10000000");
      client.text("SELECT", "5");
      client.text("SET", "elsewhere", "1");
      try (RealRedis replica = Followers.stock(master.port())) {
        try (SteadyWriter _ = SteadyWriter.start(master.port(), "counter", 200)) {
          Followers.awaitAttached(master, 1);
          Traffic.set(master.port(), "after", 300, 900, 300 * 900);
          client.text("INCRBY", "elsewhere", "41");
          client.text("SELECT", "0");
          client.text("APPEND", "before:1", "more");
          client.text("EXPIRE", "before:2", "1000");
          client.text("MULTI");
          client.text("DEL", "before:3");
          client.text("SETRANGE", "before:4", "5000", "x");
          client.text("EXEC");
        }
        Followers.awaitEqual(master, replica);
        assertThat(replica.client().call("PTTL", "forgotten")).isNotEqualTo(-1L);
        replica.client().text("SELECT", "5");
        assertThat(replica.client().text("GET", "elsewhere")).isEqualTo("42");
      }
    }
  }

  @Test
  void l1_repliesShouldNeverEnterTheReplicationStream() throws IOException {
    // Suppress the master's periodic PING, which would appear in the stream.
    try (LiveServer master = LiveServer.start("--repl-ping-replica-period", "3600")) {
      for (String command : List.of("PING", "GET k", "CLIENT REPLY ON", "NO SUCH")) {
        try (RawReplica replica = RawReplica.psync(master.port())) {
          Followers.awaitAttached(master, 1);
          replica.acknowledge();
          replica.sendInline(command);
          await().until(() -> master.infoField("replication", "connected_slaves").equals("0"));
          assertThat(replica.stream()).as(command).isEmpty();
        }
      }
      try (RawReplica replica = RawReplica.psync(master.port())) {
        master.client().text("SET", "k", "v");
        await().until(() -> replica.stream().length > 0);
        assertThat(master.log()).contains("Replica generated a reply to command 'get'");
      }
    }
  }

  @Test
  void shouldResyncFromTheBacklogAfterAShortDisconnect() {
    try (InProcessServer master = InProcessServer.start();
        RealRedis replica = Followers.stock(master.port())) {
      Followers.awaitOffset(master, replica);
      long fullSyncs = master.infoNumber("stats", "sync_full");
      long fromLog = master.infoNumber("replication", "repl_bytes_from_log");
      for (int cut = 1; cut <= 3; cut++) {
        Followers.killLinks(master);
        Traffic.set(master.port(), "cut" + cut, 50, 500, 50 * 500);
        Followers.awaitEqual(master, replica);
        assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(cut);
      }
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(fullSyncs);
      assertThat(master.infoNumber("replication", "repl_bytes_from_log")).isEqualTo(fromLog);
    }
  }

  @Test
  void replconfAloneShouldNotTurnAClientIntoAReplica(@TempDir Path directory) {
    try (Conversation talk = new Conversation(directory, 1)) {
      talk.call(0, "REPLCONF", "listening-port", "1234", "capa", "eof", "capa", "psync2");
      talk.call(0, "REPLCONF", "rdb-only", "1");
      talk.call(0, "SET", "k", "v");
      assertThat(talk.call(0, "GET", "k")).contains("v");
      talk.call(0, "CLIENT", "KILL", "TYPE", "replica");
      talk.call(0, "SUBSCRIBE", "news");
      talk.call(0, "PUBLISH", "news", "1");
      talk.call(0, "RESET");
      talk.call(0, "GET", "k");
    }
  }

  @Test
  void theRdbShouldContainAllWritesMadeBeforeTheSyncRequest() throws Exception {
    try (InProcessServer master = InProcessServer.start("--appendonly", "yes")) {
      Traffic.set(master.port(), "key", 6000, 1000, 6_000_000);
      try (RawReplica replica = RawReplica.psync(master.port())) {
        assertThat(replica.rdb().length).isGreaterThan(5_000_000);
      }
      for (boolean old : new boolean[] {false, true}) {
        String mark = "written-before-" + old;
        master.client().text("SET", mark, "1");
        try (RawReplica replica =
            old ? RawReplica.sync(master.port()) : RawReplica.psync(master.port())) {
          assertThat(new String(replica.rdb(), StandardCharsets.ISO_8859_1)).contains(mark);
        }
      }
    }
  }

  @Test
  @Tag("long")
  void legacySyncShouldNotReuseASnapshotStartedEarlier() throws Exception {
    // Throttle the snapshot so that it takes seconds.
    try (InProcessServer master =
        InProcessServer.start("--appendonly", "yes", "--snapshot-max-rate", "4mb")) {
      Traffic.set(master.port(), "key", 6000, 1000, 6_000_000);
      master.client().text("BGREWRITEAOF");
      await().until(() -> master.infoNumber("persistence", "aof_rewrite_in_progress") == 1);
      master.client().text("SET", "written-before", "1");
      try (RawReplica replica = RawReplica.sync(master.port())) {
        assertThat(new String(replica.rdb(), StandardCharsets.ISO_8859_1))
            .contains("written-before");
      }
    }
  }

  @Test
  void concurrentFullSyncsShouldShareOneSnapshot() {
    try (LiveServer master = LiveServer.start()) {
      Traffic.set(master.port(), "key", 3000, 1000, 3_000_000);
      try (RealRedis first = Followers.stock(master.port());
          RealRedis second = Followers.stock(master.port());
          RealRedis third = Followers.stock(master.port());
          SteadyWriter writer = writeOnceAttached(master, 3)) {
        await()
            .atMost(Followers.TIMEOUT)
            .until(() -> master.info("replication").toString().split("state=online").length == 4);
        assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(3);
        assertThat(master.log()).containsOnlyOnce("AOF base at offset");
        long base = master.infoNumber("persistence", "aof_base_size");
        await()
            .untilAsserted(() ->
                assertThat(master.infoNumber("replication", "repl_bytes_from_base"))
                    .isEqualTo(3 * base));
        writer.stop();
        Followers.awaitEqual(master, first, second, third);
      }
    }
  }

  /** A write between the end of the snapshot and a late PSYNC would require another snapshot. */
  private static SteadyWriter writeOnceAttached(Peer master, int replicas) {
    Followers.awaitAttached(master, replicas);
    return SteadyWriter.start(master.port(), "counter", 200);
  }

  @Test
  void waitShouldCountTheReplicasThatHaveTheWrite() {
    try (InProcessServer master = InProcessServer.start();
        RealRedis near = Followers.stock(master.port());
        RealRedis far = Followers.stock(master.port())) {
      Followers.awaitEqual(master, near, far);
      RespClient client = master.client();
      client.text("SET", "k", "1");
      assertThat(client.call("WAIT", "2", "10000")).isEqualTo(2L);
      Signals.freeze(far.processId());
      client.text("SET", "k", "2");
      assertThat(client.call("WAIT", "1", "10000")).isEqualTo(1L);
      assertThat(client.call("WAIT", "2", "300")).isEqualTo(1L);
      client.send("WAIT", "2", "20000");
      Signals.thaw(far.processId());
      assertThat(client.read()).isEqualTo(2L);
      assertThat(near.client().text("GET", "k")).isEqualTo("2");
      assertThat(far.client().text("GET", "k")).isEqualTo("2");
    }
  }
}
