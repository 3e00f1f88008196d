package dev.millrace.engine.integration.transfer;

import static dev.millrace.engine.simulation.machine.SimulatedServer.NOWHERE;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The order of transfers, in virtual time: replicas that are in sync, then those that catch up. A
 * simulated master has four transfer threads.
 */
@Tag("slow")
class TransferOrderTest {
  private static final int RETURNING = 17;
  private static final int KB = 1 << 10;
  private static final int MB = 1 << 20;
  private static final String VALUE = "v".repeat(32 * KB);

  /** A master, an in-sync replica, and a site that has been away for longer than 10 s. */
  private static final class Sites {
    final SimulatedServer master =
        SimulatedServer.start(
            "repl-backlog-size 64kb", "repl-diskless-sync-delay 0", "aof-segment-size 1mb");
    final SimulatedServer near = replica();
    final List<SimulatedServer> far = Stream.generate(this::replica).limit(RETURNING).toList();

    Sites(int missedBytes) {
      for (SimulatedServer replica : far) {
        write(1);
        replica.awaitOffset(master);
        replica.beginToFollow(NOWHERE);
      }
      write(missedBytes);
      sleepMillis(12_000);
      master.client().text("CONFIG", "SET", "min-replicas-to-write", 1);
    }

    private SimulatedServer replica() {
      SimulatedServer replica = SimulatedServer.start("appendonly no");
      replica.follow(master);
      return replica;
    }

    void write(int bytes) {
      for (int left = bytes; left > 0; left -= VALUE.length()) {
        assertThat(master.client().text("SET", "key" + left % 7, VALUE)).isEqualTo("OK");
      }
    }

    void farReturns() {
      far.forEach(replica -> replica.beginToFollow(master.address()));
      far.forEach(SimulatedServer::awaitLink);
    }

    /** The near replica stands still during a burst, and so leaves the backlog. */
    void nearMisses(int bytes) {
      long demotions = master.infoNumber("replication", "repl_demotions");
      master.routeTo(near).stall();
      write(bytes);
      master.routeTo(near).resume();
      eventually(() -> master.infoNumber("replication", "repl_demotions") > demotions);
    }

    /** Returns the virtual milliseconds until the near replica has caught up. */
    long awaitNear() {
      long start = master.host.currentTimeMillis();
      long end = master.offset();
      while (near.offset() < end && master.host.currentTimeMillis() - start < 20_000) {
        sleepMillis(2);
      }
      return master.host.currentTimeMillis() - start;
    }

    long[] farOffsets() {
      return far.stream().mapToLong(SimulatedServer::offset).toArray();
    }

    LongSummaryStatistics farProgressSince(long[] before) {
      long[] now = farOffsets();
      return IntStream.range(0, RETURNING).mapToLong(i -> now[i] - before[i]).summaryStatistics();
    }

    void allEndEqualWithoutAFullSync() {
      master.client().text("CONFIG", "SET", "repl-transfer-max-rate", 0);
      far.forEach(replica -> replica.awaitEqual(master));
      near.awaitEqual(master);
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(RETURNING + 1);
    }
  }

  @Test
  @Simulated
  void replicasWhoseSocketsAreFullShouldKeepNobodyWaiting() {
    Sites sites = new Sites(2 * MB);
    sites.far.forEach(replica -> sites.master.routeTo(replica).bandwidth(40 * KB));
    sites.farReturns();
    long[] before = sites.farOffsets();

    sites.nearMisses(2 * MB);

    assertThat(sites.awaitNear()).isLessThan(2000);
    SimulatedServer newcomer = SimulatedServer.start("appendonly no");
    newcomer.beginToFollow(sites.master.address());
    sleepMillis(3000);
    assertThat(newcomer.digest()).isEqualTo(sites.master.digest());
    assertThat(sites.farProgressSince(before).getMin()).isPositive();
  }

  @Test
  @Simulated
  void anInSyncReplicaShouldGetMoreTurnsAtASlowDisk() {
    Sites sites = new Sites(6 * MB);
    sites.master.routeTo(sites.near).stall();
    sites.write(3 * MB);
    sites.master.disk.device().slowDown(2000);
    sites.farReturns();
    long[] before = sites.farOffsets();

    sites.master.routeTo(sites.near).resume();
    sites.awaitNear();

    assertThat(sites.farProgressSince(before).getAverage()).isBetween(1.0, 1.5 * MB);
    sites.master.disk.device().repair();
    sites.allEndEqualWithoutAFullSync();
  }

  @Test
  @Simulated
  void theRateLimitShouldSlowOnlyReplicasThatCatchUpAndLeaveThemATenth() {
    Sites sites = new Sites(2 * MB);
    sites.master.client().text("CONFIG", "SET", "repl-transfer-max-rate", "1mb");
    sites.farReturns();
    sleepMillis(1000);
    long[] before = sites.farOffsets();
    sleepMillis(5000);
    LongSummaryStatistics alone = sites.farProgressSince(before);
    assertThat(alone.getSum()).isBetween(4L * MB, 6L * MB);
    assertThat(alone.getMax() - alone.getMin()).isLessThanOrEqualTo(3L * VALUE.length());

    long sentBefore = sentFromFiles(sites);
    long start = sites.master.host.currentTimeMillis();
    for (int burst = 0; burst < 8; burst++) {
      sites.nearMisses(2 * MB);
      assertThat(sites.awaitNear()).isLessThan(200);
      sleepMillis(500);
    }
    long seconds = (sites.master.host.currentTimeMillis() - start) / 1000;
    assertThat(sentFromFiles(sites) - sentBefore)
        .isBetween(seconds * MB / 10, (seconds + 1) * MB / 3);
    sites.allEndEqualWithoutAFullSync();
  }

  /** The bytes that the returning replicas have received, complete commands or not. */
  private static long sentFromFiles(Sites sites) {
    return sites.far.stream()
        .mapToLong(replica -> replica.infoNumber("stats", "total_net_repl_input_bytes"))
        .sum();
  }

  @Test
  @Simulated
  void aBackupShouldWaitForTheRateLimitHoweverSmallItsLag() {
    SimulatedServer master =
        SimulatedServer.start("repl-backlog-size 64kb", "repl-transfer-max-rate 256kb");
    for (int i = 0; i < 64; i++) {
      master.client().text("SET", "key", VALUE);
    }
    RespClient backup = master.connect();
    backup.call("PSYNC", master.infoField("replication", "master_replid"), 1);
    backup.send("REPLCONF", "ACK", 0);
    long start = master.host.currentTimeMillis();

    assertThat(backup.readBytes(MB)).hasSize(MB);

    assertThat(master.host.currentTimeMillis() - start).isGreaterThan(3500);
  }

  @Test
  @Simulated
  void aRestartOfTheMasterShouldNotMakeOldWritesLookRecent() {
    SimulatedServer master =
        SimulatedServer.start("repl-backlog-size 64kb", "repl-transfer-max-rate 128kb");
    SimulatedServer replica = SimulatedServer.start("appendonly no");
    replica.follow(master);
    replica.beginToFollow(NOWHERE);
    for (int i = 0; i < 64; i++) {
      master.client().text("SET", "key", VALUE);
    }
    sleepMillis(20_000);
    master.stop();
    master.restart();

    replica.follow(master);
    sleepMillis(4000);

    assertThat(replica.offset()).isLessThan(MB);
  }

  @Test
  @Simulated
  void aToolThatLeavesRightAfterItsBaseShouldCountAsServed() {
    SimulatedServer master = SimulatedServer.start("repl-transfer-max-rate 2kb");
    try (RespClient tool = master.connect()) {
      tool.call("REPLCONF", "rdb-only", 1);
      tool.send("SYNC");
      String header =
          Stream.generate(tool::nextLine)
              .filter(line -> line.contains("$"))
              .findFirst()
              .orElseThrow();
      tool.readBytes(Integer.parseInt(header.strip().substring(1)));
    }
    eventually(() -> master.infoNumber("replication", "repl_transfers") == 1);
    sleepMillis(100);

    assertThat(master.client().text("MILLRACE", "RESYNCS")).contains("done");
  }

  @Test
  @Simulated
  void aLowRateLimitShouldLetNoReplicaTimeOut() {
    Sites sites = new Sites(MB);
    sites.master.client().text("CONFIG", "SET", "repl-transfer-max-rate", "8kb");
    sites.far.forEach(replica -> replica.client().text("CONFIG", "SET", "repl-timeout", 3));
    sites.farReturns();

    sleepMillis(15_000);

    assertThat(sites.master.infoNumber("stats", "sync_partial_ok")).isEqualTo(RETURNING);
  }

  @Test
  @Simulated
  void theTransferOfAClosedConnectionShouldEndAtOnce() {
    Sites sites = new Sites(MB);
    sites.master.client().text("CONFIG", "SET", "repl-transfer-max-rate", 1);
    sites.farReturns();
    long ended = sites.master.infoNumber("replication", "repl_transfers");

    sites.far.forEach(replica -> replica.beginToFollow(NOWHERE));
    sleepMillis(200);

    assertThat(sites.master.infoNumber("replication", "repl_transfers"))
        .isEqualTo(ended + RETURNING);
  }
}
