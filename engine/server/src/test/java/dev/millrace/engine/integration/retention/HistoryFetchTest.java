package dev.millrace.engine.integration.retention;

import static dev.millrace.engine.integration.Outage.awaitCoverage;
import static dev.millrace.engine.integration.Outage.failOver;
import static dev.millrace.engine.integration.Outage.field;
import static dev.millrace.engine.integration.Outage.node;
import static dev.millrace.engine.integration.Outage.rewrite;
import static dev.millrace.engine.integration.Outage.write;
import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.engine.integration.Outage;
import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a new node fetches the segments that an absent replica needs. */
@Tag("slow")
@Timeout(120)
class HistoryFetchTest {
  private static SimulatedServer joining(SimulatedServer master, String... directives) {
    SimulatedServer node = node(directives);
    node.follow(master);
    return node;
  }

  private static long firstOffset(SimulatedServer server) {
    return server.infoNumber("replication", "log_first_byte_offset") - 1;
  }

  /** The first recorded time after an offset, and its origin. */
  private static String timeAfter(SimulatedServer server, long offset) {
    String marks = server.client().text("MILLRACE", "TIMES", offset + 1);
    return marks.substring(marks.indexOf(','), marks.indexOf(']'));
  }

  /** The recorded times within a range of offsets, as far as one reply has them. */
  private static List<String> times(SimulatedServer server, long from, long to) {
    return ((List<?>) Objects.requireNonNull(server.client().call("MILLRACE", "TIMES", from)))
        .stream()
            .filter(mark -> (Long) ((List<?>) mark).getFirst() <= to)
            .map(RespClient::render)
            .toList();
  }

  private static void awaitState(SimulatedServer replica, String state) {
    eventually(() -> field(replica, "log_fetch_state").equals(state));
  }

  /** Has a master whose next full sync begins 200 KB after the absent replica's offset. */
  private static Outage longOutage(String... directives) {
    Outage outage = new Outage(node(directives));
    write(outage.master, 200);
    rewrite(outage.master);
    return outage;
  }

  @Test
  @Simulated
  void aNewNodeShouldFetchBackToTheAbsentReplicaWithTheTimesAndNoFurther() {
    Outage outage = longOutage();
    SimulatedServer master = outage.master;
    long needed =
        Long.parseLong(field(master, "absent_replica0").replaceAll(".*offset=(\\d+).*", "$1"));
    sleepMillis(100_000);
    SimulatedServer successor = joining(master);
    awaitCoverage(successor);
    sleepMillis(1000);

    assertThat(firstOffset(successor)).isBetween(needed - (32 << 10), needed).isPositive();
    assertThat(successor.infoNumber("replication", "log_first_byte_age_seconds"))
        .isBetween(100L, 115L);
    assertThat(timeAfter(successor, needed)).isEqualTo(timeAfter(master, needed));
    assertThat(successor.info("replication"))
        .containsEntry("log_fetch_bytes", "0")
        .containsEntry("log_fetch_state", "none");
    failOver(master, successor);
    master.stop();
    assertThat(outage.returnTo(successor)).isEqualTo("in-log");
  }

  @Test
  @Simulated
  void aNewNodeShouldHaveExactlyItsMastersTimesUpToTheEndOfItsCatchUp() {
    SimulatedServer master = new Outage(node()).master;
    for (int i = 0; i < 12; i++) {
      // Every other write ends a segment.
      master.client().text("SET", "order" + i, "x".repeat(10_000));
      sleepMillis(i * 300L);
      if (i == 8) {
        rewrite(master);
      }
    }
    SimulatedServer successor = joining(master);
    awaitCoverage(successor);
    long first = firstOffset(successor);

    assertThat(times(successor, first, master.offset()))
        .hasSizeGreaterThan(20)
        .isEqualTo(times(master, first, master.offset()));
  }

  @Test
  @Simulated
  void aFetchShouldNotReplaceTimesByThoseOfItsMastersLateCatchUp() {
    SimulatedServer late = node();
    SimulatedServer master = new Outage(node(), late).master;
    write(master, 200);
    rewrite(master);
    SimulatedServer current = joining(master, "repl-log-max-gap-percent 1");
    sleepMillis(2000);
    long from = master.offset();
    master.routeTo(late).stall();
    for (int i = 0; i < 5; i++) {
      master.client().text("INCR", "counter");
      sleepMillis(3000);
    }
    long to = master.offset();
    List<String> accurate = times(current, from + 1, to - 1);
    master.routeTo(late).resume();
    sleepMillis(3000);
    failOver(master, late);
    current.follow(late);
    long first = firstOffset(current);

    current.client().text("CONFIG", "SET", "repl-log-max-gap-percent", "0");
    awaitCoverage(current);

    assertThat(firstOffset(current)).isLessThan(first);
    assertThat(times(current, from + 1, to - 1)).isNotEmpty().isEqualTo(accurate);
  }

  @Test
  @Simulated
  void theTimesOfASegmentShouldBeCompleteIfTheyTakeSeveralTurnsToSend() {
    SimulatedServer master = new Outage(node("aof-segment-size 1mb")).master;
    long from = master.offset();
    for (int i = 0; i < 1100; i++) {
      master.client().text("INCR", "counter");
      sleepMillis(250);
    }
    rewrite(master);
    SimulatedServer successor = joining(master);
    awaitCoverage(successor);

    for (long at = from; at < master.offset(); at += 10_000) {
      assertThat(times(successor, at, master.offset()))
          .isEqualTo(times(master, at, master.offset()));
    }
  }

  @Test
  @Simulated
  void aCrashRightAfterASegmentHasJoinedTheAofShouldNotCostItsTimes() {
    SimulatedServer master = new Outage(node("repl-transfer-max-rate 100kb")).master;
    for (int i = 0; i < 100; i++) {
      master.client().text("SET", "order", "x".repeat(2000));
      sleepMillis(200);
    }
    rewrite(master);
    SimulatedServer successor = joining(master);
    successor.disk.device().delayFsyncs(Duration.ofMillis(500));
    long synced = firstOffset(successor);
    while (firstOffset(successor) == synced) {
      sleepMillis(10);
    }
    successor.kill();
    successor.disk.device().repair();
    successor.restart();

    long first = firstOffset(successor);
    assertThat(first).isLessThan(synced);
    assertThat(times(successor, first, synced - 1))
        .isNotEmpty()
        .isEqualTo(times(master, first, synced - 1));
  }

  @Test
  @Simulated
  void afterAPeakANewNodeShouldKeepWhatItsMasterKeepsUntilTheReplicaReturns() {
    Outage outage = new Outage(node());
    SimulatedServer master = outage.master;
    master.host.autoRetentionBytesMin(200 << 10);
    write(master, 250);
    rewrite(master);
    SimulatedServer successor = node();
    successor.host.autoRetentionBytesMin(200 << 10);
    successor.follow(master);
    awaitCoverage(successor);
    failOver(master, successor);
    master.stop();
    successor.stop();
    successor.restart();
    sleepMillis(3000);

    assertThat(outage.returnTo(successor)).isEqualTo("in-log");
    successor.client().text("MILLRACE", "FORGET", master.address(), master.port());
    eventually(() -> successor.offset() - firstOffset(successor) <= 200 << 10);
  }

  @Test
  @Simulated
  void aNewNodeThatWouldNotServeSoLongAGapShouldNameTheSetting() {
    SimulatedServer successor = joining(longOutage().master, "repl-log-max-gap-percent 1");

    eventually(() -> successor.log().contains("raise repl-log-max-gap-percent"));
    assertThat(field(successor, "log_covers_replicas")).isEqualTo("0");
    assertThat(field(successor, "log_fetch_reason")).endsWith("raise repl-log-max-gap-percent");
  }

  @Test
  @Simulated
  void aNewNodeShouldNotClaimToCoverAReplicaThatHasJustStalled() {
    SimulatedServer master = node();
    SimulatedServer stalled = joining(master);
    sleepMillis(1500);
    long needed = master.offset();
    master.routeTo(stalled).stall();
    write(master, 200);
    master.client().text("BGREWRITEAOF");
    SimulatedServer successor = joining(master);
    assertThat(firstOffset(successor)).isGreaterThan(needed);

    awaitCoverage(successor);

    assertThat(firstOffset(successor)).isLessThanOrEqualTo(needed);
  }

  @Test
  @Simulated
  void whileNoReplicaIsAwayANewNodeShouldFetchNothing() {
    SimulatedServer master = node();
    joining(master);
    write(master, 200);
    rewrite(master);
    SimulatedServer successor = joining(master);
    long first = firstOffset(successor);
    for (int i = 0; i < 50; i++) {
      write(master, 30);
      sleepMillis(100);
    }

    assertThat(field(successor, "log_covers_replicas")).isEqualTo("1");
    assertThat(firstOffset(successor)).isEqualTo(first).isPositive();
  }

  @Test
  @Simulated
  void infoShouldReportTheCoverageOnceInEitherRole() {
    SimulatedServer master = node();
    SimulatedServer replica = joining(master);

    for (SimulatedServer server : List.of(master, replica)) {
      assertThat(
              server.client().text("INFO", "replication").lines().map(line -> line.split(":")[0]))
          .doesNotHaveDuplicates()
          .contains("log_covers_replicas");
    }
    assertThat(field(master, "log_covers_replicas")).isEqualTo("1");
  }

  @Test
  @Simulated
  void aStopShouldWaitUntilACancelledFetchHasDeletedItsFiles() {
    SimulatedServer successor = joining(longOutage("repl-transfer-max-rate 20kb").master);
    Path segment = successor.logDirectory().resolve(TemporaryNames.FETCHING.getFirst());
    eventually(() -> Files.exists(segment));
    successor.disk.device().delay(Device.Operation.DELETE, Duration.ofMillis(500));

    successor.stop();

    assertThat(segment).doesNotExist();
  }

  @Test
  @Simulated
  void aFetchShouldObeyTheRateLimitAndNeverCountAsAReplica() {
    Outage outage = longOutage("repl-transfer-max-rate 20kb");
    SimulatedServer master = outage.master;
    SimulatedServer successor = joining(master);
    awaitState(successor, "fetching");
    long partialResyncs = master.infoNumber("stats", "sync_partial_ok");
    long lacking = successor.infoNumber("replication", "log_fetch_bytes");

    for (int second = 0; second < 5; second++) {
      sleepMillis(1000);
      assertThat(master.infoNumber("replication", "connected_slaves")).isOne();
      assertThat(master.client().text("CLIENT", "LIST", "TYPE", "replica")).hasLineCount(1);
      assertThat(field(successor, "log_covers_replicas")).isEqualTo("0");
    }
    assertThat(lacking - successor.infoNumber("replication", "log_fetch_bytes"))
        .isBetween(40_000L, 130_000L);
    awaitCoverage(successor);
    assertThat(successor.log()).doesNotContain("Cannot fetch");
    assertThat(master.connect().text("INFO", "stats"))
        .contains("sync_partial_ok:" + partialResyncs + "\r");
  }

  @Test
  @Simulated
  void aNewNodeShouldStopAtItsOwnRetentionAndGoOnWhenThatIsRaised() {
    Outage outage = longOutage("aof-retention-grace 0");
    SimulatedServer successor = joining(outage.master, "aof-retention-size 100kb");
    awaitState(successor, "limited");
    long first = firstOffset(successor);
    long sent = outage.master.infoNumber("stats", "total_net_repl_output_bytes");
    sleepMillis(20_000);

    assertThat(successor.offset() - firstOffset(successor)).isBetween(70_000L, 102_400L);
    assertThat(firstOffset(successor)).isEqualTo(first);
    assertThat(outage.master.infoNumber("stats", "total_net_repl_output_bytes")).isEqualTo(sent);
    assertThat(field(successor, "log_covers_replicas")).isEqualTo("0");
    assertThat(successor.log()).containsOnlyOnce("raise aof-retention-size");
    assertThat(field(successor, "log_fetch_reason")).endsWith("raise aof-retention-size");
    successor.client().text("CONFIG", "SET", "aof-retention-size", "1mb");
    awaitCoverage(successor);
    assertThat(successor.info("replication")).doesNotContainKey("log_fetch_reason");
  }

  @ParameterizedTest
  @ValueSource(strings = {"replica-priority 0", "repl-apply-delay 5"})
  @Simulated
  void aReplicaThatIsNotPromotedShouldFetchNothing(String directive) {
    Outage outage = longOutage();
    SimulatedServer replica = joining(outage.master, directive);
    long first = firstOffset(replica);
    awaitState(replica, "off");
    sleepMillis(5000);

    assertThat(firstOffset(replica)).isEqualTo(first);
    assertThat(field(replica, "log_covers_replicas")).isEqualTo("0");
  }

  @Test
  @Simulated
  void l5_aSegmentShouldBeSentOnlyForTheSameHistoryAndToAUserWhoMayReadTheStream() {
    SimulatedServer master = longOutage("user watcher on >secret +replconf").master;
    long firstByte = master.offset() + 1;
    String id = field(master, "master_replid");

    assertThat(master.client().text("PSYNC", "a".repeat(40), firstByte, "SEGMENT"))
        .isEqualTo("NONE");
    assertThat(master.client().text("PSYNC", id, firstByte + 1, "SEGMENT")).isEqualTo("NONE");
    RespClient watcher = master.connect();
    watcher.text("AUTH", "watcher", "secret");
    assertThat(RespClient.render(watcher.call("PSYNC", id, firstByte, "SEGMENT")))
        .startsWith("-NOPERM");
  }
}
