package dev.millrace.engine.integration.failover;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a replica whose master has no persistence, crashes and immediately restarts empty. */
@Timeout(120)
@Tag("slow")
@SuppressWarnings("NullAway.Init") // each test calls fillBoth(), which needs its world
class LostMasterTest {
  private SimulatedServer master;
  private SimulatedServer replica;

  private void fillBoth() {
    master = SimulatedServer.start("appendonly no", "save \"\"", "aof-retention-size 1gb");
    replica = SimulatedServer.start(master.replicaOf());
    replica.awaitLink();
    for (int i = 0; i < 100; i++) {
      master.client().text("SET", "key:" + i, "value");
    }
    replica.awaitEqual(master);
  }

  private void loseData() {
    master.kill();
    master.restart();
  }

  private String downReason() {
    return replica.info("replication").getOrDefault("master_link_down_reason", "");
  }

  private String keys() {
    return RespClient.render(replica.client().call("DBSIZE"));
  }

  @Simulated
  @Test
  void withoutSentinelTheReplicaShouldBecomeEmptyLikeItsMaster() {
    fillBoth();
    loseData();

    eventually(() -> keys().equals("0"));
  }

  @Simulated
  @Test
  void theReplicaShouldKeepItsDataWhileWaitingForSentinel() {
    fillBoth();
    try (RespClient sentinel = replica.connect()) {
      sentinel.text("MILLRACE", "GUARD", "60000");
      loseData();
      eventually(() -> downReason().contains("waiting for a Sentinel"));
      assertThat(downReason()).contains("the master restarted without its data");
      assertThat(keys()).isEqualTo("100");

      replica.client().text("REPLICAOF", "NO", "ONE");
      replica.client().text("REPLICAOF", master.address(), master.port());
      eventually(() -> keys().equals("0"));
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"+@all", "+psync +replconf +ping"})
  void aMasterThatHasOurWritesNeedsOneFullSyncHoweverFewKeysItHas(String permissions) {
    fillBoth();
    useReplicationUser(permissions);
    try (RespClient sentinel = replica.connect()) {
      sentinel.text("MILLRACE", "GUARD", "60000");
      master.client().text("CONFIG", "SET", "repl-log-max-gap-percent", 1);
      master.client().text("CONFIG", "SET", "repl-backlog-size", "16kb");
      master.client().text("ACL", "SETUSER", "repl", "off");
      master.client().text("CLIENT", "KILL", "TYPE", "replica");
      for (int i = 0; i < 100; i++) {
        master.client().text("SET", "key:" + i, "x".repeat(50_000));
        master.client().text("DEL", "key:" + i);
      }
      long before = master.infoNumber("stats", "sync_full");

      master.client().text("ACL", "SETUSER", "repl", "on");
      sleepMillis(5_000);

      assertThat(keys()).isEqualTo("0");
      assertThat(master.infoNumber("stats", "sync_full") - before).isEqualTo(1);
    }
  }

  @Simulated
  @Test
  void aRefusedDatasetIsNotDownloadedAgainDuringTheWait() {
    fillBoth();
    // Without INFO, only the dataset itself shows that the master is empty.
    String user = useReplicationUser("+psync +replconf +ping");
    try (RespClient sentinel = replica.connect()) {
      sentinel.text("MILLRACE", "GUARD", "30000");
      master.kill();
      master.restart(user);
      sleepMillis(25_000);

      assertThat(downReason()).contains("0 keys there, 100 here", "waiting for a Sentinel");
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
      eventually(() -> keys().equals("0"));
    }
  }

  /** Restarts the master from a dump that lacks the last write, and has a key that then expires. */
  private void restartWithOlderData(int priority) {
    master = SimulatedServer.start("appendonly no");
    replica = SimulatedServer.start(master.replicaOf(), "replica-priority " + priority);
    replica.awaitLink();
    master.client().text("SET", "expiring", 1, "EX", 5);
    master.client().text("SAVE");
    master.client().text("SET", "confirmed", 1);
    replica.awaitEqual(master);
    replica.client().text("MILLRACE", "GUARD", 600_000);
    loseData();
  }

  private boolean hasConfirmedWrite() {
    return replica.client().text("EXISTS", "confirmed").equals("1");
  }

  @Simulated
  @Test
  void l5_aReplicaWaitsWhileItHasAllWritesOfAMasterWithOlderData() {
    restartWithOlderData(100);
    master.client().text("PUBLISH", "__sentinel__:hello", "hello");
    sleepMillis(30_000);
    assertThat(downReason()).contains("restarted with older data", "waiting for a Sentinel");
    assertThat(hasConfirmedWrite()).isTrue();

    master.client().text("SET", "newer", 1);
    sleepMillis(5_000);
    assertThat(hasConfirmedWrite()).isFalse();
  }

  @Simulated
  @Test
  void aWriteOfTheMasterLeavesAFailoverThatMayHaveBegunTwentySeconds() {
    restartWithOlderData(100);
    eventually(() -> downReason().contains("waiting for a Sentinel"));
    master.client().text("SET", "newer", 1);
    sleepMillis(18_000);
    assertThat(hasConfirmedWrite()).isTrue();

    sleepMillis(7_000);
    assertThat(hasConfirmedWrite()).isFalse();
  }

  @Simulated
  @Test
  void aReplicaThatCannotBePromotedFollowsAMasterWithOlderData() {
    restartWithOlderData(0);
    sleepMillis(5_000);

    assertThat(hasConfirmedWrite()).isFalse();
  }

  /** Returns the directive that defines the user. */
  private String useReplicationUser(String permissions) {
    String rules = "repl on >secret " + permissions;
    master.client().text((Object[]) ("ACL SETUSER " + rules).split(" "));
    replica.client().text("CONFIG", "SET", "masteruser", "repl", "masterauth", "secret");
    return "user " + rules;
  }

  @Simulated
  @Test
  void aReplicaShouldSyncFromAnEmptyMasterIfSentinelDoesNotFailOverInTime() {
    fillBoth();
    try (RespClient sentinel = replica.connect()) {
      sentinel.text("MILLRACE", "GUARD", "1500");
      loseData();
      eventually(() -> keys().equals("0"));
    }
  }
}
