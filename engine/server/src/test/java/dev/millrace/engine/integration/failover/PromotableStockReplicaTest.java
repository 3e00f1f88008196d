package dev.millrace.engine.integration.failover;

import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Traffic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a stock replica does not replay old writes where a failover could promote it. */
class PromotableStockReplicaTest {
  private static final String STOCK_SENTINEL = "sentinel-0123abcd-cmd";
  private static final String FULL = "FULLRESYNC";
  private static final String PARTIAL = "CONTINUE";

  /** Where a replica left the stream. */
  private record Position(String id, long offset) {}

  private static SimulatedServer master() {
    return SimulatedServer.start("repl-backlog-size 16kb", "replica-max-staleness 3");
  }

  private static Position end(SimulatedServer master) {
    return new Position(master.infoField("replication", "master_replid"), master.offset());
  }

  /** Returns the open connection of a stock replica that has got a partial resync. */
  private static RespClient resume(SimulatedServer master, Position from) {
    RespClient replica = master.connect();
    replica.text("REPLCONF", "listening-port", 7000, "capa", "psync2");
    assertThat(replica.wire("PSYNC", from.id(), from.offset() + 1)).contains(PARTIAL);
    replica.send("REPLCONF", "ACK", from.offset());
    sleepMillis(100);
    return replica;
  }

  /** Returns a position that has just left the backlog. */
  private static Position missWrites(SimulatedServer master) {
    master.client().text("SET", "first", 1);
    sleepMillis(2500);
    Position left = end(master);
    Traffic.set(master.client(), "key", 200, 1000, 2_000_000);
    master.client().text("WAITAOF", 1, 0, 0);
    return left;
  }

  private static Position missOldWrites(SimulatedServer master) {
    Position left = missWrites(master);
    sleepMillis(4000);
    return left;
  }

  private static RespClient named(SimulatedServer server, String name) {
    RespClient client = server.connect();
    client.text("CLIENT", "SETNAME", name);
    return client;
  }

  private static String psync(SimulatedServer server, Position from, int port, String capability) {
    try (RespClient replica = server.connect()) {
      replica.text("REPLCONF", "listening-port", port, "capa", "psync2", "capa", capability);
      return replica.wire("PSYNC", from.id(), from.offset() + 1);
    }
  }

  private static String stockPsync(SimulatedServer server, Position from) {
    return psync(server, from, 7000, "eof");
  }

  @Simulated
  @Test
  void underAStockSentinelOnlyAStaleStockReplicaGetsAFullSync() {
    try (SimulatedServer master = master();
        RespClient _ = named(master, STOCK_SENTINEL)) {
      Position left = missWrites(master);
      assertThat(stockPsync(master, left)).as("not stale yet").contains(PARTIAL);

      Position inBacklog = new Position(left.id(), master.offset());
      master.client().text("SET", "last", 1);
      sleepMillis(4000);
      assertThat(stockPsync(master, inBacklog)).contains(PARTIAL);
      assertThat(psync(master, left, 7001, "millrace")).contains(PARTIAL);
      assertThat(psync(master, left, 0, "eof")).as("a tool").contains(PARTIAL);
      assertThat(stockPsync(master, left)).contains(FULL);
      assertThat(master.client().text("MILLRACE", "RESYNCS", 1))
          .contains("stale-stock-replica", "repl-stock-replicas-promotable");

      master.client().text("CONFIG", "SET", "repl-stock-replicas-promotable", "no");
      assertThat(stockPsync(master, left)).contains(PARTIAL);
    }
  }

  @Simulated
  @Test
  void anAbsentStockReplicaIsListedAsLostOnceItWouldGetAFullSync() {
    try (SimulatedServer master = master();
        RespClient _ = named(master, STOCK_SENTINEL)) {
      resume(master, end(master)).close();
      missOldWrites(master);
      assertThat(master.infoField("replication", "absent_replica0"))
          .contains("state=lost", "setting=repl-stock-replicas-promotable");

      master.client().text("CONFIG", "SET", "repl-stock-replicas-promotable", "no");
      assertThat(master.infoField("replication", "absent_replica0")).contains("state=resumable");
    }
  }

  @Simulated
  @Test
  void aStockSentinelCountsAlsoWithoutANameAndOursDoesNot() {
    try (SimulatedServer master = master();
        RespClient ours = named(master, "sentinel-0123abcd-millrace-pubsub");
        RespClient nameless = master.connect()) {
      ours.text("SUBSCRIBE", "__sentinel__:hello");
      Position left = missOldWrites(master);
      assertThat(stockPsync(master, left)).contains(PARTIAL);

      nameless.text("SUBSCRIBE", "__sentinel__:hello");
      assertThat(stockPsync(master, left)).contains(FULL);
    }
  }

  @Simulated
  @Test
  void aStockSentinelCountsForAMinuteAfterItsConnectionEnds() {
    try (SimulatedServer master = master()) {
      named(master, STOCK_SENTINEL).close();
      Position left = missOldWrites(master);
      assertThat(stockPsync(master, left)).contains(FULL);

      sleepMillis(60_000);
      assertThat(stockPsync(master, left)).contains(PARTIAL);
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(strings = {"sentinel-node-1.e-cmd", "sentinel-0123-567-pubsub"})
  void aStockSentinelCountsWithAnyId(String name) {
    try (SimulatedServer master = master();
        RespClient _ = named(master, name)) {
      assertThat(stockPsync(master, missOldWrites(master))).contains(FULL);
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestartedMasterRemembersForAMinuteWhetherAStockSentinelWatchedIt(boolean wasWatched) {
    try (SimulatedServer master = master();
        RespClient _ = named(master, wasWatched ? STOCK_SENTINEL : "application")) {
      resume(master, end(master)).close();
      Position left = missOldWrites(master);
      master.kill();
      master.restart();
      assertThat(stockPsync(master, left)).contains(wasWatched ? FULL : PARTIAL);

      sleepMillis(61_000);
      assertThat(stockPsync(master, left)).contains(PARTIAL);
    }
  }

  @Simulated
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStockSentinelThatAppearsDisconnectsOnlyAReplicaThatStillReplaysOldWrites(
      boolean hasCaughtUp) {
    try (SimulatedServer master = master();
        RespClient replica = resume(master, missOldWrites(master))) {
      if (hasCaughtUp) {
        replica.send("REPLCONF", "ACK", master.offset());
      }
      sleepMillis(4000);
      assertThat(master.infoNumber("replication", "connected_slaves")).isEqualTo(1);

      try (RespClient _ = named(master, STOCK_SENTINEL)) {
        sleepMillis(2000);
        assertThat(master.infoNumber("replication", "connected_slaves"))
            .isEqualTo(hasCaughtUp ? 1 : 0);
      }
    }
  }

  @Simulated
  @Test
  void aRelayServesAStaleStockReplicaFromItsAof() {
    try (SimulatedServer master = master();
        SimulatedServer relay =
            SimulatedServer.start(master.replicaOf(), "repl-backlog-size 16kb");
        RespClient _ = named(relay, STOCK_SENTINEL)) {
      relay.awaitOffset(master);
      Position left = missWrites(master);
      sleepMillis(12_000);

      assertThat(stockPsync(relay, left)).contains(PARTIAL);
      assertThat(relay.client().text("MILLRACE", "RESYNCS", 1)).contains("in-log");
    }
  }
}
