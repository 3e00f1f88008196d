package dev.millrace.engine.integration.resync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Signals;
import dev.millrace.engine.testing.SteadyWriter;
import dev.millrace.engine.testing.Traffic;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that a large partial resync from the AOF does not stall the master's writers. The dataset
 * has 50 MB, and a stock replica misses 100 MB of writes. The master has a 1 MB backlog and 16 MB
 * segments, and sends at 32 MB/s.
 */
@Timeout(480)
@Tag("server")
@Tag("long")
class LargeResyncTest {
  private static final long MEGABYTE = 1 << 20;
  private static final long DATASET_BYTES = 50 * MEGABYTE;
  private static final long MISSED_BYTES = 100 * MEGABYTE;
  private static final int VALUE_BYTES = 1000;
  private static final int KEYS = (int) (DATASET_BYTES / VALUE_BYTES) + 1;
  private static final int WRITES_PER_SECOND = 1000;
  private static final long WINDOW_MILLIS = 200;
  private static final int ROUNDS = 5;

  @Test
  void shouldSendAHundredMegabytesFromTheAofWithoutStallingWriters() throws Exception {
    String cores = Signals.cpuList();
    List<String> ends = List.of(cores.split("[-,]"));
    long ownPid = ProcessHandle.current().pid();
    try (LiveServer master =
            LiveServer.startFast(
                "--repl-backlog-size",
                "1mb",
                "--aof-segment-size",
                "16mb",
                // The replica misses only a few seconds, and would otherwise count as in sync.
                "--min-replicas-max-lag",
                "1",
                "--repl-transfer-max-rate",
                "32mb");
        SteadyWriter writer = SteadyWriter.start(master.port(), "counter", WRITES_PER_SECOND)) {
      Traffic.set(master.port(), "key", KEYS, VALUE_BYTES, DATASET_BYTES);
      try (RealRedis replica = Followers.stock(master.port())) {
        Followers.awaitLink(replica);
        // Run the replica on its own core, as if it were on a separate host. Its CPU use then
        // cannot affect the latency measured on the master.
        Signals.pinToCpus(replica.processId(), ends.getLast());
        Signals.pinToCpus(master.processId(), ends.getFirst());
        Signals.pinToCpus(ownPid, ends.getFirst());
        List<String> measured = new ArrayList<>();
        boolean unstalled = false;
        for (int round = 1; round <= ROUNDS && !unstalled; round++) {
          // Other load on the machine may spoil a latency measurement, so only one round has to
          // meet the latency limit. The resync must be correct in every round.
          Round result = disconnectAndResync(master, replica, writer, round);
          measured.add(result.toString());
          unstalled = result.isUnstalled();
        }
        System.out.println(measured);
        assertThat(unstalled).as("p99 of the writers in %s", measured).isTrue();
        writer.stop();
        Followers.awaitEqual(master, replica);
        assertThat(master.client().text("GET", "counter"))
            .isEqualTo(Long.toString(writer.acknowledged()));
      }
    } finally {
      Signals.pinToCpus(ownPid, cores);
    }
  }

  @Test
  void shouldSendAHundredMegabytesFromTheAofAfterMasterRestarts() throws Exception {
    try (LiveServer master =
        LiveServer.startLean("--repl-backlog-size", "1mb", "--aof-segment-size", "16mb")) {
      Traffic.set(master.port(), "key", KEYS, VALUE_BYTES, DATASET_BYTES);
      try (RealRedis replica = Followers.stock(master.port())) {
        Followers.awaitLink(replica);
        Followers.suspendAndDisconnect(master, replica);
        // While the replica is away, restart the master twice: once cleanly and once after a crash.
        // A single resync then tests both cases.
        writeAndRestart(master, master::stop);
        writeAndRestart(master, master::kill);

        Signals.thaw(replica.processId());
        Followers.awaitEqual(master, replica);

        assertThat(master.infoNumber("stats", "sync_full")).isZero();
        assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(1);
        assertThat(master.infoNumber("replication", "repl_bytes_from_log"))
            .isGreaterThan(MISSED_BYTES * 9 / 10);
      }
    }
  }

  private static void writeAndRestart(LiveServer master, Runnable stop) {
    Traffic.set(master.port(), "key", KEYS, VALUE_BYTES, MISSED_BYTES / 2);
    awaitQuiet(master);
    stop.run();
    master.restart();
  }

  private static Round disconnectAndResync(
      LiveServer master, RealRedis replica, SteadyWriter writer, int round)
      throws InterruptedException {
    long fullSyncs = master.infoNumber("stats", "sync_full");
    long partial = master.infoNumber("stats", "sync_partial_ok");
    long fromLog = master.infoNumber("replication", "repl_bytes_from_log");
    Signals.freeze(replica.processId());
    Followers.killLinks(master);
    Followers.awaitAttached(master, 0);
    Traffic.set(master.port(), "key", KEYS, VALUE_BYTES, MISSED_BYTES);
    awaitQuiet(master);
    List<Long> before = writer.percentiles(WINDOW_MILLIS, 10, () -> true);

    Signals.thaw(replica.processId());
    List<Long> during = writer.percentiles(WINDOW_MILLIS, 3, () -> isServedFromBacklog(master));

    assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(fullSyncs);
    assertThat(master.infoNumber("stats", "sync_partial_ok")).isEqualTo(partial + 1);
    // The backlog takes over once the replica is within one block of the stream's end.
    assertThat(master.infoNumber("replication", "repl_bytes_from_log") - fromLog)
        .isGreaterThan(MISSED_BYTES - StreamBounds.DEFAULT.blockBytes());
    return new Round(round, median(before), median(during), during.size());
  }

  /** Waits until fsyncs have nearly caught up and no AOF rewrite is running. */
  private static void awaitQuiet(LiveServer master) {
    await()
        .atMost(Followers.TIMEOUT)
        .until(() ->
            master.infoNumber("persistence", "aof_rewrite_in_progress") == 0
                && master.offset() - master.infoNumber("replication", "log_durable_offset")
                    < MEGABYTE);
  }

  private static boolean isServedFromBacklog(LiveServer master) {
    return master.info("replication").getOrDefault("slave0", "").contains("source=backlog");
  }

  private static long median(List<Long> values) {
    return values.stream().sorted().skip(values.size() / 2).findFirst().orElseThrow();
  }

  /**
   * The p99 write latency before and during one resync. The test measures the p99 in several short
   * time windows, and keeps the median.
   */
  private record Round(int number, long beforeNanos, long duringNanos, int windows) {
    boolean isUnstalled() {
      return duringNanos < 2 * beforeNanos;
    }

    @Override
    public String toString() {
      return "round %d: %d us before, %d us during (%d windows)"
          .formatted(number, beforeNanos / 1000, duringNanos / 1000, windows);
    }
  }
}
