package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests atomic slot migration between real nodes. */
@Timeout(120)
@Tag("server")
class SlotMoveTest {
  @Test
  void shouldMigrateAllTypesUnderConcurrentWrites() throws Exception {
    try (TwoMasters cluster = new TwoMasters(LiveServer::startLean, LiveServer::startLean)) {
      Values.fill(cluster);
      Map<String, String> before = Values.digests(cluster);
      int[] ports = {cluster.first.port(), cluster.second.port()};
      List<Writer> writers = List.of(new Writer("one", ports), new Writer("two", ports));

      String id = TwoMasters.move(cluster.second, 0, 8191);
      TwoMasters.awaitState(cluster.second, id, "completed");

      assertThat(cluster.second.client().text("CLUSTER", "MIGRATION", "STATUS", "ALL"))
          .contains("state, completed", "slots, 0-8191");
      for (Writer writer : writers) {
        writer.stopAndVerify(cluster);
      }
      assertThat(Values.changed(cluster, before)).isEmpty();
      await().until(() -> cluster.first.infoNumber("replication", "connected_slaves") == 0);
      assertThat(cluster.first.infoNumber("replication", "absent_replicas")).isZero();
    }
  }

  @Test
  @Tag("long")
  void shouldMoveSlotsOverACompressedLink() throws InterruptedException {
    try (TwoMasters cluster = new TwoMasters(LiveServer::startLean, LiveServer::startLean)) {
      cluster.first.client().text("CONFIG", "SET", "repl-compression", "zstd");
      cluster.second.client().text("CONFIG", "SET", "repl-compression", "zstd");
      Values.fill(cluster);
      Map<String, String> before = Values.digests(cluster);
      Writer writer = new Writer("one", new int[] {cluster.first.port(), cluster.second.port()});

      TwoMasters.awaitState(cluster.second, TwoMasters.move(cluster.second, 0, 8191), "completed");

      writer.stopAndVerify(cluster);
      assertThat(Values.changed(cluster, before)).isEmpty();
      assertThat(cluster.first.infoNumber("replication", "repl_compressed_plain_bytes"))
          .isGreaterThan(cluster.first.infoNumber("replication", "repl_bytes_from_base"));
    }
  }

  @Test
  @Tag("long")
  void shouldCopyFromTheSourcesReplicaWhenRequested() {
    try (TwoMasters cluster = new TwoMasters(LiveServer::startLean, LiveServer::startLean)) {
      cluster.run("SET", "string:1", "before");
      ProcessPeer replica = cluster.replica(cluster.first, LiveServer::startLean);
      String following = "slave " + cluster.first.client().text("CLUSTER", "MYID");
      await()
          .atMost(TwoMasters.TIMEOUT)
          .until(() -> cluster.second.client().text("CLUSTER", "NODES").contains(following));

      String id =
          cluster.second.client().text("CLUSTER", "MIGRATION", "IMPORT", "REPLICA", 0, 8191);
      TwoMasters.awaitState(cluster.second, id, "completed");

      assertThat(replica.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(cluster.first.infoNumber("stats", "sync_full")).isEqualTo(1);
      assertThat(cluster.run("GET", "string:1")).isEqualTo("before");
    }
  }
}
