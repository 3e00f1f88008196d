package dev.millrace.bench.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.ScriptRun;
import dev.millrace.bench.servers.Contender;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Smoke tests of each replication benchmark at minimal size, against Millrace and Redis. They run
 * concurrently because they mostly wait. The measured figures are meaningless.
 */
@Tag("server")
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class ReplicationRunsTest {
  private static final String MILLRACE = "Millrace";
  private static final String REDIS = "Redis";
  private static final String NO_DELAY = "repl-diskless-sync-delay=0";
  private static final String PAIRS = " --contenders millrace,redis7";
  private static final String SHORT_CATCH_UP =
      "catch-up --only stream --megabytes 3 --warmup-megabytes 1 --rest-seconds 0 --rounds 1"
          + PAIRS;
  private static final String SHORT_PEAK =
      "slow-volume --seconds 2.5 --kills 1 --warm-seconds 0.5 --rate 2000 --keys 500"
          + " --connections 4"
          + PAIRS;

  @Test
  void aSustainedPeakShouldLastUntilARewriteAndChartEveryServer(@TempDir Path directory) {
    Path chart = directory.resolve("peak.svg");

    String report =
        report(
            "sustained --only plain --keys 1000 --value-bytes 2000 --seconds 1 --rewrites 1"
                + " --rounds 1 --rare-rounds 1 --warmup-seconds 0 --chart "
                + chart
                + PAIRS);

    List<Map<String, String>> rows = rowsOfFirstTable(report);
    assertThat(rows).hasSize(3);
    assertThat(rows.getLast().get("server")).endsWith("rare rewrites");
    assertThat(number(rows.getFirst(), "whole rewrites")).isPositive();
    assertThat(number(rows.getFirst(), "steal, %")).isBetween(0.0, 100.0);
    assertThat(chart).content().contains(MILLRACE, REDIS, "<rect");
  }

  @Test
  void aSustainedPeakShouldReportTheCpuTimeOfBothSidesForEachChosenLoad() {
    List<Map<String, String>> rows =
        rowsOfFirstTable(
            report(
                "sustained --only stream,unpipelined --keys 1000 --seconds 1 --warmup-seconds 1"
                    + " --rounds 1 --contenders millrace"));

    assertThat(rows).map(row -> row.get("load")).containsExactly("stream", "unpipelined");
    for (Map<String, String> row : rows) {
      for (PeakFigure figure : EnumSet.range(PeakFigure.MASTER_CPU, PeakFigure.REPLICA_JIT)) {
        assertThat(number(row, figure.title)).isPositive();
      }
      assertThat(number(row, "further full syncs")).isZero();
    }
  }

  @Test
  void aPeakShouldFollowTheCalmLoadAndHaveTheRequestedRewrite() {
    // The AOF stays too small for an automatic rewrite.
    String report =
        report(
            "sustained --only unpipelined --keys 1000 --value-bytes 10 --calm-seconds 3 --seconds 3"
                + " --rewrite-second 1 --rounds 1 --contenders redis7");

    Map<String, String> row = rowsOfFirstTable(report).getFirst();
    assertThat(report).contains("after 3 s at 1,000 operations/s");
    assertThat(number(row, PeakFigure.UPTIME.title)).isBetween(3.0, 39.0);
    assertThat(number(row, "whole rewrites") + number(row, "seconds with a rewrite")).isPositive();
  }

  @Test
  void aCatchUpShouldAlsoBeTimedWithAStockReplicaAndWithRareRewrites() {
    String report =
        report(SHORT_CATCH_UP + " --stock-replica stream --rare-rewrites stream --calm-seconds 2");

    assertThat(report).contains("### Millrace with a stock replica", "### Compared with rare");
    assertThat(rowsOfFirstTable(report))
        .map(row -> number(row, "the replica's uptime before the outage, s"))
        .hasSize(4)
        .allMatch(seconds -> seconds >= 2);
  }

  @Test
  void aCatchUpShouldBeTimedWithAndWithoutTls() {
    List<Map<String, String>> rows = rowsOfFirstTable(report(SHORT_CATCH_UP + " --tls stream"));

    assertThat(rows).map(row -> row.get("link")).containsExactly("plain", "plain", "tls", "tls");
    rows.forEach(row -> assertThat(number(row, "MB/s")).isPositive());
  }

  @Test
  void aCatchUpOfACacheShouldBeTimedOnEveryServer() {
    assertThat(rowsOfFirstTable(report(SHORT_CATCH_UP.replace("stream", "cache"))))
        .map(row -> number(row, "MB/s"))
        .hasSize(2)
        .allMatch(rate -> rate > 0);
  }

  @Test
  void theMapOfReturnsHasBothTimesAndNamesItsWorstCell() {
    String report =
        report(
            "returns --datasets 2 --outages 0.1,40 --links 1000 --rest-seconds 0 --rounds 1"
                + PAIRS);

    List<Map<String, String>> rows = rowsOfFirstTable(report);
    assertThat(rows).map(row -> row.get("Millrace: by")).containsExactly("replay", "base first");
    assertThat(number(rows.getLast(), "Millrace: history complete, s"))
        .isGreaterThanOrEqualTo(number(rows.getLast(), "Millrace: current, s"));
    assertThat(number(rows.getLast(), "Millrace: MB sent")).isGreaterThan(80);
    assertThat(report).contains("The worst cell is a dataset of 2 MB");
  }

  @Test
  void aReturnThatItsLinkCannotCarryInFiveMinutesIsLeftOut() {
    assertThat(report("returns --datasets 2000 --outages 10 --links 200" + PAIRS))
        .contains("over five minutes: a dataset of 2,000 MB, an outage of 10 ×, 200 Mbit/s.");
  }

  @Test
  void aCatchUpThatIsAFullSyncShouldFail() {
    Contender smallBacklog = Contender.parse("Small=redis-server --repl-backlog-size 16kb");

    runWithFirst(smallBacklog, SHORT_CATCH_UP).failure("Small needed a full sync");
  }

  @Test
  void aRestartedReplicaShouldResumeOnlyOnMillrace() {
    assertThat(rowsOfFirstTable(report(SHORT_CATCH_UP + " --restart")))
        .map(row -> number(row, "full syncs"))
        .containsExactly(0.0, 1.0);
  }

  @Test
  void shouldCompareAReplicaWithItsMasterOnEveryWorkload() {
    String report = report("race --contenders millrace --keys 1000 --writes 2000 --rounds 1");

    List<Double> ratios =
        rowsOfFirstTable(report).stream()
            .map(row -> number(row, CatchUpResults.THREAD_RATIO))
            .toList();
    assertThat(ratios).hasSize(WriteKind.values().length).allMatch(ratio -> ratio > 0);
    assertThat(cells(report.lines().toList().getLast())).first().isEqualTo("geometric mean");
    assertThat(Double.valueOf(cells(report.lines().toList().getLast()).getLast()))
        .isBetween(Collections.min(ratios), Collections.max(ratios));
  }

  @Test
  void shouldRaceTheReplicasOfClustersAndPeersWithoutAFullSync() {
    assertThat(
            byServer(
                report(
                    "race --clusters --only expiry --keys 1000 --writes 20000 --rounds 1" + PAIRS)))
        .hasSize(4)
        .containsKey("Millrace, a cluster");
  }

  @Test
  void shouldFailARaceThatMeasuresAFullSync() {
    ScriptRun.of(
            "replication race --only set --keys 100 --writes 20000 --rounds 1" + PAIRS,
            "--also",
            "Small=redis-server --repl-backlog-size 16kb")
        .failure("Small needed a full sync");
  }

  @Test
  void shouldReportWhenAWriteIsVisibleOnTheReplica() {
    Map<String, Map<String, String>> table =
        run("delay --loads 0,500 --seconds 0.3 --warmup-seconds 0.1" + PAIRS);
    assertThat(table).hasSize(2);
    for (Map<String, String> each : table.values()) {
      assertThat(number(each, "500 writes/s: reply, p50, µs"))
          .isBetween(1.0, number(each, "500 writes/s: visible, p50, µs"));
      assertThat(each).containsKey("0 writes/s: reads that miss the write, %");
    }
  }

  @Test
  void shouldTimeTheFullSyncOfEachNewReplica() {
    Map<String, Map<String, String>> table = run("full-sync --keys 5000" + PAIRS);
    assertThat(table).hasSize(2);
    for (Map<String, String> each : table.values()) {
      assertThat(number(each, "replica 1: caught up after, s")).isPositive();
      assertThat(number(each, "replica 2: caught up after, s")).isPositive();
    }
  }

  @Test
  void shouldReportWhichServersNeedAFullSyncAfterAnOutage() {
    Map<String, Map<String, String>> table =
        byServer(
            report(
                "outage --gigabytes 0.005 --seconds 1.5 --undisturbed-seconds 0.5 --rate 2000"
                    + " --level-seconds 60 --connections 5",
                "--all",
                NO_DELAY));
    for (String each : List.of(MILLRACE, "Redis, large backlog")) {
      assertThat(column(table, each))
          .containsEntry("full syncs", "0")
          .containsEntry("partial resyncs", "1");
    }
    assertThat(column(table, "Redis, default backlog")).containsEntry("full syncs", "1");
    for (Map<String, String> each : table.values()) {
      assertThat(number(each, "caught up after, s")).isPositive();
      // The replica receives several megabytes, whether by partial resync or by full sync.
      assertThat(number(each, "transferred, MB")).isGreaterThan(2);
      assertThat(number(each, "p99 undisturbed, ms")).isPositive();
      assertThat(number(each, "p99.9 during the resync, ms")).isPositive();
    }
  }

  @Test
  void shouldReportTheMemoryCostOfALargeBacklog() {
    String report =
        report(
            "outage --fast-forward --gigabytes 0.005 --undisturbed-seconds 0.5 --rate 20"
                + " --level-seconds 60 --connections 5 --also Peer=redis-server",
            "--all",
            NO_DELAY);
    assertThat(report).contains("5,000 keys", "11,990 writes at full speed", NO_DELAY);
    Map<String, Map<String, String>> table = byServer(report);
    String backlog = "the backlog's memory, MB";
    for (String peer : List.of(REDIS, "Peer")) {
      Map<String, String> small = column(table, peer + ", default backlog");
      Map<String, String> large = column(table, peer + ", large backlog");
      assertThat(small).containsEntry("full syncs", "1");
      assertThat(large).containsEntry("full syncs", "0");
      assertThat(number(small, backlog)).isLessThan(2);
      assertThat(number(large, backlog)).isBetween(12.0, 15.0);
    }
    Map<String, String> millrace = column(table, MILLRACE);
    assertThat(millrace).containsEntry("full syncs", "0");
    assertThat(number(millrace, "missed, MB")).isBetween(12.0, 14.0);
    assertThat(number(millrace, "the master's files, MB")).isGreaterThan(12);
  }

  @Test
  void shouldCountWritesLostInACrashOnSlowDisks() {
    // Expect Redis to lose writes: while an fsync is running, it acknowledges commands before
    // writing them to the AOF.
    Map<String, Map<String, String>> table = run(SHORT_PEAK + " --volume-megabytes 1");
    String lost = "acknowledged writes lost by each kill -9";
    Map<String, String> ours = column(table, MILLRACE);
    assertThat(ours).containsEntry(lost, "0");
    assertThat(number(ours, "acknowledged values, MB/s")).isLessThan(1.3);
    String redis =
        table.keySet().stream().filter(title -> title.startsWith(REDIS)).findAny().orElseThrow();
    assertThat(number(column(table, redis), lost)).isPositive();
    assertThat(table).hasSize(2);
    for (Map<String, String> each : table.values()) {
      assertThat(number(each, "delayed fsyncs")).isPositive();
      assertThat(number(each, "written to the volume, MB/s")).isLessThanOrEqualTo(1.1);
      assertThat(number(each, "acknowledged writes per second")).isPositive();
      assertThat(number(each, "readers' p99, ms"))
          .isPositive()
          .isLessThanOrEqualTo(number(each, "readers' max latency, ms"));
    }
  }

  @Test
  void theSlowVolumeBenchmarkShouldFailIfItCannotDelayFsyncs() {
    List<String> unaffected = List.of("env", "-u", "LD_PRELOAD", "redis-server");
    runWithFirst(new Contender("Unaffected", unaffected, List.of()), SHORT_PEAK)
        .failure("Unaffected: no fsync was delayed");
  }

  @Test
  void theSlowVolumeBenchmarkShouldReportThatItNeedsACompiler() {
    ScriptRun.of("replication slow-volume --cc /no/such/cc")
        .failure("a C compiler is required", "/no/such/cc");
  }

  @Test
  void shouldMeasureTheReplicaApplyRate() {
    Map<String, Map<String, String>> table =
        byServer(report("apply --writes 5000 --keys 100 --rounds 1 --connections 5"));
    for (String each : List.of(MILLRACE, REDIS)) {
      assertThat(number(column(table, each), "writes applied per second")).isGreaterThan(100);
    }
  }

  @Test
  void shouldMeasureASnapshotUnderLoad() {
    Map<String, Map<String, String>> table =
        run(
            "snapshot --gigabytes 0.02 --rate 1000 --warm-seconds 0.3 --undisturbed-seconds 0.7"
                + " --save-seconds 30 --connections 5");
    Map<String, String> millrace = column(table, MILLRACE);
    Map<String, String> redis = column(table, REDIS);
    assertThat(millrace).containsEntry("rdb_last_cow_size, MB", "0.0");
    for (Map<String, String> each : List.of(millrace, redis)) {
      // Millrace does not fork, but it still reports the "latest fork" metric: the time that its
      // executor thread takes to start a snapshot.
      assertThat(number(each, "latest fork, ms")).isPositive();
      assertThat(number(each, "duration, s")).isPositive();
      assertThat(number(each, "p50 undisturbed, ms")).isPositive();
      assertThat(number(each, "longest during the snapshot, ms"))
          .isGreaterThanOrEqualTo(number(each, "p50 during the snapshot, ms"));
    }
  }

  @Test
  void shouldMeasureSnapshotPausesCausedByLargeValues() {
    Map<String, Map<String, String>> table =
        run("snapshot --large-values --large-value-megabytes 3 --warm-seconds 0.1");
    // Skip Bloom filters, because the test server has no plugins.
    for (LargeValue value : EnumSet.complementOf(EnumSet.of(LargeValue.BLOOM))) {
      assertThat(number(column(table, MILLRACE), value.title() + ": longest wait, ms"))
          .isPositive();
    }
    assertThat(number(column(table, REDIS), "stream: longest wait, ms")).isPositive();
  }

  @Test
  void shouldCompareAofTransferSpeedWithBareSendfile() {
    Map<String, String> speeds =
        column(
            run("transfer --gigabytes 0.02 --rounds 2 --millrace aof-segment-size=8mb"), MILLRACE);
    assertThat(number(speeds, "bare sendfile, MB/s")).isPositive();
    assertThat(number(speeds, "PSYNC, MB/s")).isPositive();
    assertThat(number(speeds, "first PSYNC, which verifies the checksums, MB/s")).isPositive();
  }

  @Test
  void shouldMeasureSynchronousWritesAndFailoverTime() {
    Map<String, Map<String, String>> table =
        run("voters --rounds 1 --seconds 0.5 --failovers 1 --connections 5");
    assertThat(table).hasSize(4);
    table.values().forEach(each -> assertThat(number(each, "writes per second")).isGreaterThan(10));
    Map<String, String> group = column(table, "Millrace, two nodes and a voter");
    assertThat(number(group, "from kill -9 to the next write, s")).isBetween(0.3, 20.0);
  }

  @Test
  void shouldCompareAWritePeakWithAndWithoutCompression() {
    Map<String, Map<String, String>> table =
        run(
            "compression-cost --rounds 1 --seconds 1 --warm-seconds 0.5 --rate 5000"
                + " --dataset-megabytes 1");
    assertThat(column(table, "aof-compression no"))
        .containsEntry("saturated: plain / stored bytes", "1.00 (1.00 to 1.00)");
    assertThat(column(table, "aof-compression yes").get("at the rate: writes/s"))
        .matches("[1-9][\\d,]+ \\(.*");
  }

  /**
   * Runs a benchmark and returns its results, keyed first by column (usually the server) and then
   * by metric.
   */
  private static Map<String, Map<String, String>> run(String commandLine, String... more) {
    return columns(report(commandLine, more));
  }

  private static ScriptRun runWithFirst(Contender first, String commandLine) {
    return ScriptRun.of(first, "replication " + commandLine);
  }

  /** Returns the report without the version of Redis. */
  private static String report(String commandLine, String... more) {
    return ScriptRun.of("replication " + commandLine, more)
        .success()
        .replaceAll("Redis [0-9.]+", REDIS);
  }

  private static Map<String, Map<String, String>> columns(String report) {
    Map<String, Map<String, String>> columns = new LinkedHashMap<>();
    for (Map<String, String> row : rowsOfFirstTable(report)) {
      row.forEach((title, cell) ->
          columns.computeIfAbsent(title, _ -> new LinkedHashMap<>()).put(row.get(""), cell));
    }
    columns.remove("");
    return columns;
  }

  /** The rows of a catch-up with one load. */
  private static Map<String, Map<String, String>> byServer(String report) {
    return rowsOfFirstTable(report).stream()
        .collect(Collectors.toMap(row -> row.get("server"), row -> row));
  }

  private static List<Map<String, String>> rowsOfFirstTable(String report) {
    List<String> lines =
        report
            .lines()
            .dropWhile(line -> !line.startsWith("|"))
            .takeWhile(line -> line.startsWith("|"))
            .toList();
    List<String> titles = cells(lines.getFirst());
    List<Map<String, String>> rows = new ArrayList<>();
    for (String line : lines.subList(2, lines.size())) {
      Map<String, String> row = new LinkedHashMap<>();
      for (int i = 0; i < titles.size(); i++) {
        row.put(titles.get(i), cells(line).get(i));
      }
      rows.add(row);
    }
    return rows;
  }

  private static List<String> cells(String line) {
    return Arrays.stream(line.substring(1, line.length() - 1).split("\\|", -1))
        .map(String::strip)
        .toList();
  }

  private static Map<String, String> column(Map<String, Map<String, String>> table, String title) {
    assertThat(table).containsKey(title);
    return table.getOrDefault(title, Map.of());
  }

  private static double number(Map<String, String> column, String figure) {
    assertThat(column).containsKey(figure);
    return Double.parseDouble(column.getOrDefault(figure, "").replaceAll(",| .*", ""));
  }
}
