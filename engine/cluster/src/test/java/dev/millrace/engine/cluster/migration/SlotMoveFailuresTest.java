package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.RespClient;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the failure of the source or target master during a slot migration. */
@Timeout(180)
@Tag("server")
@Tag("long")
class SlotMoveFailuresTest {
  private static final int LAST = 8000;

  @Test
  void shouldContinueTheMigrationAfterTheSourceFailsOver() {
    try (TwoMasters cluster = new TwoMasters(LiveServer::startLean, LiveServer::startLean)) {
      Values.fill(cluster);
      Map<String, String> before = Values.digests(cluster);
      ProcessPeer successor = cluster.replica(cluster.first, LiveServer::startLean);

      String id = TwoMasters.move(cluster.second, 0, LAST);
      TwoMasters.awaitState(cluster.second, id, "copying");
      cluster.replace(cluster.first, successor);
      TwoMasters.awaitState(cluster.second, id, "completed");

      assertThat(cluster.second.client().text("CLUSTER", "MIGRATION", "STATUS", "ALL"))
          .contains("state, completed");
      assertThat(Values.changed(cluster, before)).isEmpty();
    }
  }

  @Test
  void shouldCopyTheKeysAgainAfterFlushallOnTheTarget() {
    try (TwoMasters cluster = new TwoMasters(LiveServer::startLean, LiveServer::startLean)) {
      // We need time to run FLUSHALL during the migration. A migration waits for the target's
      // replicas, so add a replica and kill that replica. The migration then stalls until the
      // CLUSTER FORGET below.
      ProcessPeer replica = cluster.replica(cluster.second, LiveServer::startLean);
      String replicaId = replica.client().text("CLUSTER", "MYID");
      await()
          .atMost(TwoMasters.TIMEOUT)
          .until(() -> cluster.second.client().text("CLUSTER", "NODES").contains("slave"));
      replica.kill();
      String id = TwoMasters.move(cluster.second, 0, LAST);
      TwoMasters.awaitState(cluster.second, id, "following");

      cluster.first.client().text("SET", "b", "kept");
      cluster.second.client().text("FLUSHALL");
      cluster.second.client().text("CLUSTER", "FORGET", replicaId);
      TwoMasters.awaitState(cluster.second, id, "completed");

      assertThat(cluster.second.client().text("GET", "b")).isEqualTo("kept");
    }
  }

  @Test
  void aReplicaShouldListCopiedKeysOnlyOnceItsShardOwnsThem() {
    try (TwoMasters cluster = new TwoMasters(LiveServer::startLean, LiveServer::startLean)) {
      RespClient reader = cluster.replica(cluster.second, LiveServer::startLean).client();
      ProcessPeer stalling = cluster.replica(cluster.second, LiveServer::startLean);
      String stallingId = stalling.client().text("CLUSTER", "MYID");
      await()
          .atMost(TwoMasters.TIMEOUT)
          .until(() -> cluster.second.client().text("CLUSTER", "NODES").split("slave").length > 2);
      stalling.kill();
      cluster.first.client().text("SET", "b", "copied");
      cluster.second.client().text("SET", "a", "own");
      String id = TwoMasters.move(cluster.second, 0, LAST);
      TwoMasters.awaitState(cluster.second, id, "following");
      await()
          .atMost(TwoMasters.TIMEOUT)
          .until(() -> reader.text("INFO", "keyspace").contains("keys=3,"));

      assertThat(reader.text("KEYS", "*")).isEqualTo("[a]");
      assertThat(reader.text("SCAN", 0)).isEqualTo("[0, [a]]");
      assertThat(reader.text("DBSIZE")).isEqualTo("1");

      cluster.second.client().text("CLUSTER", "FORGET", stallingId);
      await().atMost(TwoMasters.TIMEOUT).until(() -> reader.text("KEYS", "*").equals("[b, a]"));
    }
  }

  @Test
  void shouldDeleteAPartialCopyAfterTheTargetFailsOver() {
    try (TwoMasters cluster = new TwoMasters(LiveServer::startLean, LiveServer::startLean)) {
      Values.fill(cluster);
      Map<String, String> before = Values.digests(cluster);
      String own = cluster.second.client().text("DBSIZE");
      ProcessPeer successor = cluster.replica(cluster.second, LiveServer::startLean);

      TwoMasters.move(cluster.second, 0, LAST);
      await()
          .atMost(TwoMasters.TIMEOUT)
          .ignoreExceptionsInstanceOf(IllegalStateException.class)
          .until(() -> !successor.client().text("INFO", "keyspace").contains("keys=" + own + ","));
      cluster.replace(cluster.second, successor);

      await()
          .atMost(TwoMasters.TIMEOUT)
          .ignoreExceptionsInstanceOf(IllegalStateException.class)
          .until(() -> successor.client().text("DBSIZE").equals(own));
      assertThat(Values.changed(cluster, before)).isEmpty();
    }
  }
}
