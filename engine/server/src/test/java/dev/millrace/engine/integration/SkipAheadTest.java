package dev.millrace.engine.integration;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that is far behind stores all that it has missed, and executes only the end of it. */
@Tag("slow")
class SkipAheadTest {
  private static final int MISSED_WRITES = 300;
  private static final String LIBRARY =
      "#!lua name=jobs\nredis.register_function{function_name='seven', callback=function() return 7 end, flags={'no-writes'}}";

  /** A master with a base near its end, and a replica that has missed the writes before it. */
  private static final class Outage {
    final SimulatedServer master = SimulatedServer.start("repl-backlog-size 16kb");
    final SimulatedServer replica = SimulatedServer.start("repl-skip-replay always");
    final long leftAt;
    final long baseAt;

    Outage() {
      master.client().text("SET", "old", 1);
      replica.follow(master);
      replica.awaitOffset(master);
      replica.beginToFollow(SimulatedServer.NOWHERE);
      leftAt = offsetOf(replica);
      master.client().text("DEL", "old");
      master.client().text("FUNCTION", "LOAD", LIBRARY);
      for (int i = 0; i < MISSED_WRITES; i++) {
        master.client().text("SELECT", i % 3);
        master.client().text("INCR", "counter");
        master.client().text("SET", "key:" + i % 50, "v".repeat(1000) + i);
      }
      baseAt = master.offset();
      master.client().text("BGREWRITEAOF");
      eventually(() -> master.log().contains("wrote an AOF base at offset " + baseAt));
      master.client().text("INCR", "counter");
    }

    /** Returns while the replica has stored a part of the outage, and its base still loads. */
    void beginToSkip() {
      replica.client().text("CONFIG", "SET", "key-load-delay", 20_000);
      replica.beginToFollow(master.address());
      eventually(() -> state(replica).equals("skipping"));
      eventually(() -> replica.infoNumber("replication", "slave_read_repl_offset") >= baseAt);
    }

    void assertCatchesUpHavingSkipped(long bytes) {
      replica.awaitEqual(master);
      eventually(() -> state(replica).equals("none"));
      assertThat(replica.infoNumber("replication", "repl_skipped_bytes")).isEqualTo(bytes);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(1);
    }
  }

  private static String state(SimulatedServer replica) {
    return replica.infoField("replication", "repl_skip_state");
  }

  private static long offsetOf(SimulatedServer replica) {
    return replica.infoNumber("replication", "slave_repl_offset");
  }

  @Simulated
  @Test
  void l2_theBaseReplacesTheExecutionAndJoinsAnAofWithoutAGap() {
    Outage outage = new Outage();
    SimulatedServer replica = outage.replica;
    replica.client().text("CONFIG", "RESETSTAT");
    replica.client().text("SAVE");
    replica.follow(outage.master);

    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    assertThat(replica.client().text("INFO", "commandstats")).doesNotContain("cmdstat_set:");
    assertThat(replica.client().text("FCALL_RO", "seven", 0)).isEqualTo("7");
    assertThat(replica.infoNumber("persistence", "rdb_changes_since_last_save"))
        .isGreaterThanOrEqualTo(Long.parseLong(replica.client().text("DBSIZE")));
    assertThat(replica.logDirectory().resolve("base-" + outage.baseAt + ".rdb")).exists();
    eventually(() ->
        outage
            .master
            .client()
            .text("MILLRACE", "RESYNCS", 1)
            .contains("skipped-bytes, " + (outage.baseAt - outage.leftAt)));

    replica.kill();
    replica.restart(outage.master.replicaOf());
    outage.assertCatchesUpHavingSkipped(0);
  }

  @Simulated
  @Test
  void l1_aChainedReplicaGetsEveryByteAndKeepsItsLink() {
    Outage outage = new Outage();
    SimulatedServer chained = SimulatedServer.start("repl-skip-replay no");
    outage.beginToSkip();
    chained.follow(outage.replica);
    long resyncs = outage.replica.infoNumber("stats", "sync_partial_ok");
    assertThat(state(outage.replica)).isEqualTo("skipping");

    outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    chained.awaitEqual(outage.master);
    assertThat(outage.replica.infoNumber("stats", "sync_partial_ok")).isEqualTo(resyncs);
  }

  @Simulated
  @Test
  void l5_meanwhileTheReplicaServesAndReportsItsOldDataset() {
    Outage outage = new Outage();
    outage.beginToSkip();
    sleepMillis(1500);

    assertThat(outage.replica.client().text("GET", "old")).isEqualTo("1");
    assertThat(outage.replica.info("replication"))
        .containsEntry("repl_skip_state", "skipping")
        .containsEntry("slave_repl_offset", "" + outage.leftAt)
        .containsEntry("master_repl_offset", "" + outage.leftAt)
        .containsEntry("slave_priority", "0");
    assertThat(outage.master.infoField("replication", "slave0"))
        .contains("offset=" + outage.leftAt + ",");
    assertThat(
            outage
                .master
                .client()
                .wire("FAILOVER", "TO", outage.replica.address(), 6379, "FORCE", "TIMEOUT", 100))
        .startsWith("-ERR");
  }

  @Simulated
  @Test
  void aPromotionWaitsForAllThatWasReceivedAndKeepsTheHistory() {
    Outage outage = new Outage();
    String id = outage.master.infoField("replication", "master_replid");
    outage.beginToSkip();
    outage.master.kill();

    assertThat(outage.replica.client().text("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
    assertThat(outage.replica.client().text("GET", "counter")).isEqualTo("" + MISSED_WRITES / 3);
    assertThat(outage.replica.infoField("replication", "master_replid2")).isEqualTo(id);
  }

  @Simulated
  @Test
  void aLaterReplicaofCancelsAPromotionThatWaits() {
    Outage outage = new Outage();
    outage.beginToSkip();
    try (RespClient operator = outage.replica.connect()) {
      outage.replica.client().text("CLIENT", "PAUSE", 100, "WRITE");
      operator.send("REPLICAOF", "NO", "ONE");
      sleepMillis(10);
      outage.replica.beginToFollow(outage.master.address());

      outage.assertCatchesUpHavingSkipped(0);
      assertThat(outage.replica.infoField("replication", "role")).isEqualTo("slave");
    }
  }

  @Simulated
  @Test
  void aReplicaThatLosesItsMasterAppliesWhatItHasReceived() {
    Outage outage = new Outage();
    outage.beginToSkip();
    outage.master.kill();

    eventually(() -> offsetOf(outage.replica) >= outage.baseAt);
    assertThat(outage.replica.client().text("GET", "counter")).isEqualTo("" + MISSED_WRITES / 3);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaThatStopsMeanwhileHasAnOrdinaryAof(boolean isKilled) {
    Outage outage = new Outage();
    outage.beginToSkip();
    if (isKilled) {
      outage.replica.kill();
    } else {
      outage.replica.stop();
    }
    outage.replica.restart(outage.master.replicaOf(), "repl-skip-replay no");
    outage.assertCatchesUpHavingSkipped(0);
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(
      strings = {
        "MONITOR",
        "SUBSCRIBE news",
        "CONFIG SET repl-skip-replay no",
        "CONFIG SET repl-apply-until 1000"
      })
  void anObstacleThatArisesMeanwhileMakesItExecuteAfterAll(String command) {
    Outage outage = new Outage();
    outage.beginToSkip();
    try (RespClient client = outage.replica.connect()) {
      client.text((Object[]) command.split(" ", -1));
      outage.assertCatchesUpHavingSkipped(0);
    }
  }

  enum Fault {
    REPLICA_KILLED,
    POWER_CUT,
    REPLICA_STOPPED,
    MASTER_KILLED,
    LINK_RESET,
    OTHER_MASTER,
    PROMOTION_IN_A_TRANSACTION,
    HUNG_DISK,
    FAILING_DISK,
    FAILING_DISK_OF_MASTER,
    AOF_OFF,
    REWRITE,
    SAVE,
    REWRITE_OF_MASTER,
    DELAY
  }

  @Simulated
  @ParameterizedTest
  @EnumSource
  void l5_aFaultAtAnyMomentEndsWithTheMastersDataset(Fault fault) {
    SplittableRandom random = new SplittableRandom(fault.name().hashCode());
    // The moments range from the handshake to after the base has joined the AOF.
    for (long millis = 0; millis < 300; millis += 1 + random.nextLong(1 + 2 * millis)) {
      Outage outage = new Outage();
      SimulatedServer replica = outage.replica;
      replica.routeTo(outage.master).bandwidth(5_000_000);
      replica.client().text("CONFIG", "SET", "key-load-delay", random.nextInt(2) * 500);
      replica.beginToFollow(outage.master.address());
      sleepMillis(millis);
      inflict(fault, outage, random);

      outage.master.client().text("INCR", "counter");
      replica.awaitEqual(outage.master);
      eventually(() -> state(replica).equals("none"));
      assertThat(replica.log()).doesNotContain("internal error", "unexpected error");
      eventually(() -> replica.infoField("persistence", "aof_last_write_status").equals("ok"));
      replica.stop();
      replica.restart(outage.master.replicaOf());
      replica.awaitEqual(outage.master);
      replica.close();
      outage.master.close();
    }
  }

  private static void inflict(Fault fault, Outage outage, SplittableRandom random) {
    SimulatedServer master = outage.master;
    SimulatedServer replica = outage.replica;
    RespClient operator = replica.client();
    switch (fault) {
      case REPLICA_KILLED, POWER_CUT -> {
        replica.kill();
        if (fault == Fault.POWER_CUT) {
          replica.disk.cutPower(random);
        }
        replica.restart(master.replicaOf());
      }
      case REPLICA_STOPPED -> {
        replica.stop();
        replica.restart(master.replicaOf());
      }
      case MASTER_KILLED -> {
        master.kill();
        master.restart();
      }
      case LINK_RESET -> replica.routeTo(master).reset();
      case OTHER_MASTER -> {
        replica.beginToFollow(SimulatedServer.NOWHERE);
        replica.beginToFollow(master.address());
      }
      case PROMOTION_IN_A_TRANSACTION -> {
        operator.text("MULTI");
        operator.text("REPLICAOF", "NO", "ONE");
        assertThat(operator.text("EXEC")).isEqualTo("[OK]");
        assertThat(operator.text("SET", "own", 1)).isEqualTo("OK");
        replica.beginToFollow(master.address());
      }
      case HUNG_DISK -> forAWhile(replica, device -> device.hangAfter(0));
      case FAILING_DISK -> forAWhile(replica, device -> device.fail(anyOperation(random)));
      case FAILING_DISK_OF_MASTER -> {
        forAWhile(master, device -> device.fail(anyOperation(random)));
        eventually(() -> master.tryWrite("SET", "again", 1).contains("OK"));
      }
      case AOF_OFF -> operator.wire("CONFIG", "SET", "appendonly", "no");
      case REWRITE -> operator.wire("BGREWRITEAOF");
      case SAVE -> operator.wire("BGSAVE");
      case REWRITE_OF_MASTER -> master.client().wire("BGREWRITEAOF");
      case DELAY -> {
        operator.text("CONFIG", "SET", "repl-apply-delay", 1);
        sleepMillis(500);
        operator.text("CONFIG", "SET", "repl-apply-delay", 0);
        eventually(() -> !replica.info("replication").containsKey("repl_apply_state"));
      }
    }
  }

  private static Device.Operation anyOperation(SplittableRandom random) {
    List<Device.Operation> all = List.of(Device.Operation.values());
    return all.get(random.nextInt(all.size()));
  }

  private static void forAWhile(SimulatedServer server, Consumer<Device> fault) {
    fault.accept(server.disk.device());
    sleepMillis(3000);
    server.disk.device().repair();
  }

  @Simulated
  @Test
  void aSentinelsSubscriptionIsNoObstacle() {
    Outage outage = new Outage();
    try (RespClient sentinel = outage.replica.connect()) {
      sentinel.text("SUBSCRIBE", "__sentinel__:hello");
      outage.replica.follow(outage.master);
      outage.assertCatchesUpHavingSkipped(outage.baseAt - outage.leftAt);
    }
  }

  @Simulated
  @Test
  void aWritableReplicaKeepsItsOwnWrites() {
    Outage outage = new Outage();
    outage.replica.client().text("CONFIG", "SET", "replica-read-only", "no");
    outage.beginToSkip();
    outage.replica.client().text("SET", "own", 1);

    outage.replica.awaitOffset(outage.master);
    assertThat(outage.replica.client().text("EXISTS", "own", "counter")).isEqualTo("2");
  }

  @Simulated
  @Test
  void l5_aBaseWithTheLocalWritesOfItsSenderIsNotUsed() {
    Outage outage = new Outage();
    SimulatedServer relay = SimulatedServer.start("replica-read-only no", "repl-skip-replay no");
    outage.replica.follow(outage.master);
    outage.replica.awaitOffset(outage.master);
    relay.follow(outage.master);
    outage.replica.beginToFollow(SimulatedServer.NOWHERE);
    long skipped = outage.replica.infoNumber("replication", "repl_skipped_bytes");
    outage.master.client().text("INCR", "counter");
    relay.awaitOffset(outage.master);
    relay.client().text("SET", "own", 1);
    relay.client().text("BGREWRITEAOF");
    eventually(() -> relay.log().contains("wrote an AOF base"));

    outage.replica.follow(relay);
    outage.replica.awaitEqual(outage.master);
    assertThat(outage.replica.log()).contains("the base has local writes");
    assertThat(outage.replica.infoNumber("replication", "repl_skipped_bytes")).isEqualTo(skipped);
  }
}
