package dev.millrace.engine.cluster;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the promotion of a cluster replica that returns with its master's base first. */
@Tag("slow")
class BaseFirstInAClusterTest {
  private static final int MISSED_KEYS = 50;
  private static final int OWN_SLOT = 100;
  private static final int OTHER_SLOT = 0;

  /** A master with one key and its replica, beside two other masters. */
  private static final class Shard {
    final SimulatedServer master = node();
    final SimulatedServer replica = node();
    final SimulatedServer other = node();

    Shard() {
      SimulatedServer third = node();
      order(other, "CLUSTER ADDSLOTS " + OTHER_SLOT);
      order(third, "CLUSTER ADDSLOTS 1");
      order(master, "CLUSTER ADDSLOTSRANGE 2 16383");
      for (SimulatedServer node : List.of(replica, other, third)) {
        order(node, "CLUSTER MEET " + master.address() + " " + Host.PORT);
      }
      order(replica, "CLUSTER REPLICATE " + idOf(master));
      order(master, "SET {a}old 1");
      replica.awaitOffset(master);
      sleepMillis(5000);
    }

    /** Unlike a restart, this keeps what the replica knows only in memory. */
    void leave() {
      replica.awaitOffset(master);
      order(replica, "CONFIG SET masteruser nobody masterauth wrong");
      order(master, "CLIENT KILL TYPE replica");
    }

    void miss() {
      for (int i = 0; i < 10 * MISSED_KEYS; i++) {
        master.client().text("SET", "{a}missed:" + i % MISSED_KEYS, "v".repeat(1000));
      }
      long baseAt = master.offset();
      order(master, "BGREWRITEAOF");
      eventually(() -> master.log().contains("wrote an AOF base at offset " + baseAt));
    }

    void comeBack(String awaitedState) {
      replica.client().text("CONFIG", "SET", "masteruser", "", "masterauth", "");
      eventually(() -> replica.infoField("replication", "repl_skip_state").equals(awaitedState));
    }

    void beginToLoad() {
      order(replica, "CONFIG SET key-load-delay 50000");
      comeBack("loading");
    }

    void beginToFetch() {
      replica.routeTo(master).bandwidth(20_000);
      comeBack("fetching");
      replica.awaitEqual(master);
    }

    void awaitPromotion() {
      eventually(() -> replica.infoField("replication", "role").equals("master"));
    }

    String ownLineOfReplica() {
      String nodes = replica.client().text("CLUSTER", "NODES");
      return nodes.lines().filter(line -> line.contains("myself")).findAny().orElseThrow();
    }
  }

  private static SimulatedServer node() {
    return SimulatedServer.start(
        "cluster-enabled yes",
        "cluster-node-timeout 5000",
        "repl-skip-replay always",
        "repl-backlog-size 16kb",
        "aof-segment-size 64kb");
  }

  private static String idOf(SimulatedServer node) {
    return node.client().text("CLUSTER", "MYID");
  }

  private static void order(SimulatedServer node, String command) {
    eventually(() -> !node.client().wire((Object[]) command.split(" ", -1)).startsWith("-"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"CLUSTER FAILOVER", "CLUSTER FAILOVER FORCE", "CLUSTER FAILOVER TAKEOVER"})
  @Simulated
  void aManualFailoverDuringTheFetchKeepsAllWritesAlsoThroughARestart(String command) {
    Shard shard = new Shard();
    shard.leave();
    shard.miss();
    shard.beginToFetch();
    String digest = shard.master.digest();
    if (!command.endsWith("FAILOVER")) {
      shard.master.kill();
    }

    order(shard.replica, command);
    shard.awaitPromotion();

    assertThat(shard.replica.log()).doesNotContain("its AOF is complete");
    assertThat(shard.replica.digest()).isEqualTo(digest);
    shard.replica.kill();
    shard.replica.restart();
    assertThat(shard.replica.digest()).isEqualTo(digest);
  }

  @Test
  @Simulated
  void aFetchingReplicaIsElectedWithAllWrites() {
    Shard shard = new Shard();
    shard.leave();
    shard.miss();
    shard.beginToFetch();
    String digest = shard.master.digest();

    shard.master.kill();
    shard.awaitPromotion();

    assertThat(shard.replica.digest()).isEqualTo(digest);
  }

  @ParameterizedTest
  @ValueSource(strings = {"CLUSTER FAILOVER FORCE", "CLUSTER FAILOVER TAKEOVER"})
  @Simulated
  void aForcedFailoverDuringTheLoadKeepsAllThatTheReplicasOffsetIncludes(String command) {
    Shard shard = new Shard();
    shard.leave();
    long offset = shard.replica.offset();
    String digest = shard.replica.digest();
    shard.miss();
    shard.beginToLoad();
    shard.master.kill();

    order(shard.replica, command);
    shard.awaitPromotion();
    sleepMillis(5000);

    assertThat(shard.replica.digest()).isEqualTo(digest);
    assertThat(shard.replica.infoNumber("replication", "second_repl_offset")).isEqualTo(offset + 1);
    shard.replica.kill();
    shard.replica.restart();
    assertThat(shard.replica.digest()).isEqualTo(digest);
  }

  @Test
  @Simulated
  void aPlannedFailoverDuringTheLoadWaitsForTheBaseAndKeepsSlotsThatOpenedInTheGap() {
    Shard shard = new Shard();
    shard.leave();
    order(shard.master, "CLUSTER SETSLOT " + OWN_SLOT + " MIGRATING " + idOf(shard.other));
    order(shard.master, "CLUSTER SETSLOT " + OTHER_SLOT + " IMPORTING " + idOf(shard.other));
    shard.miss();
    shard.beginToLoad();
    sleepMillis(200);

    order(shard.replica, "CLUSTER FAILOVER");
    shard.awaitPromotion();

    assertThat(shard.replica.client().text("DBSIZE")).isEqualTo("" + (1 + MISSED_KEYS));
    assertThat(shard.ownLineOfReplica()).contains("[" + OWN_SLOT + "->-", "[" + OTHER_SLOT + "-<-");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Simulated
  void aSlotThatClosedInTheGapIsClosedEvenIfTheMasterHasRestarted(boolean hasRestarted) {
    Shard shard = new Shard();
    order(shard.master, "CLUSTER SETSLOT " + OWN_SLOT + " MIGRATING " + idOf(shard.other));
    shard.leave();
    order(shard.master, "CLUSTER SETSLOT " + OWN_SLOT + " STABLE");
    shard.miss();
    if (hasRestarted) {
      shard.master.stop();
      shard.master.restart();
    }
    shard.beginToFetch();

    order(shard.replica, "CLUSTER FAILOVER");
    shard.awaitPromotion();

    assertThat(shard.ownLineOfReplica()).doesNotContain("->-");
  }

  @Test
  @Simulated
  void aTakeoverWaitsForABaseThatLoadsInPlaceAndKeepsIt() {
    Shard shard = new Shard();
    order(shard.replica, "CONFIG SET repl-diskless-load disabled");
    order(shard.replica, "CONFIG SET loading-process-events-interval-bytes 1024");
    shard.leave();
    shard.miss();
    String digest = shard.master.digest();
    shard.beginToLoad();
    eventually(() -> shard.replica.infoNumber("persistence", "loading") == 1);
    shard.master.kill();
    assertThat(shard.replica.client().wire("CLUSTER", "FAILOVER", "TAKEOVER"))
        .startsWith("-LOADING");

    order(shard.replica, "CLUSTER FAILOVER TAKEOVER");
    shard.awaitPromotion();

    eventually(() -> shard.replica.client().wire("SET", "{a}new", 1).startsWith("+"));
    shard.replica.client().text("DEL", "{a}new");
    assertThat(shard.replica.digest()).isEqualTo(digest);
  }
}
