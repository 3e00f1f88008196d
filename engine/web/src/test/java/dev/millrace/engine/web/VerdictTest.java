package dev.millrace.engine.web;

import static dev.millrace.engine.web.Condition.ABSENT_REPLICA_AT_RISK;
import static dev.millrace.engine.web.Condition.ABSENT_REPLICA_LOST;
import static dev.millrace.engine.web.Condition.AOF_FILE_BAD;
import static dev.millrace.engine.web.Condition.AOF_IN_DOUBT;
import static dev.millrace.engine.web.Condition.AOF_NEEDS_REPAIR;
import static dev.millrace.engine.web.Condition.AOF_WRITE_FAILING;
import static dev.millrace.engine.web.Condition.CERTIFICATE_EXPIRING;
import static dev.millrace.engine.web.Condition.CLUSTER_DOWN;
import static dev.millrace.engine.web.Condition.CONSUMER_GROUP_LAGGING;
import static dev.millrace.engine.web.Condition.COPIES_OUT_OF_SYNC;
import static dev.millrace.engine.web.Condition.FSYNC_HANGS;
import static dev.millrace.engine.web.Condition.LAGGING_REPLICA_AT_RISK;
import static dev.millrace.engine.web.Condition.MASTER_LINK_DOWN;
import static dev.millrace.engine.web.Condition.MASTER_REFUSES_WRITES;
import static dev.millrace.engine.web.Condition.MEMORY_NEAR_LIMIT;
import static dev.millrace.engine.web.Condition.NOT_READY;
import static dev.millrace.engine.web.Condition.NO_LEADER;
import static dev.millrace.engine.web.Condition.NO_NODE_TO_SPARE;
import static dev.millrace.engine.web.Condition.NO_VOTER_TO_SPARE;
import static dev.millrace.engine.web.Condition.OUT_OF_MEMORY;
import static dev.millrace.engine.web.Condition.REJECTS_CONNECTIONS;
import static dev.millrace.engine.web.Condition.REPLICA_ABSENT;
import static dev.millrace.engine.web.Condition.REPLICA_DATA_STALE;
import static dev.millrace.engine.web.Condition.REPLICA_DIFFERS;
import static dev.millrace.engine.web.Condition.REPLICA_LACKS_HISTORY;
import static dev.millrace.engine.web.Condition.REPLICA_LAGGING;
import static dev.millrace.engine.web.Condition.REPLICA_NOT_CATCHING_UP;
import static dev.millrace.engine.web.Condition.REPLICA_RETURN_STALLED;
import static dev.millrace.engine.web.Condition.REPLICA_STALE;
import static dev.millrace.engine.web.Condition.REPLICA_STUCK;
import static dev.millrace.engine.web.Condition.RETENTION_TOO_SHORT;
import static dev.millrace.engine.web.Condition.SENTINEL_MASTER_DOWN;
import static dev.millrace.engine.web.Condition.SENTINEL_NO_CANDIDATE;
import static dev.millrace.engine.web.Condition.SENTINEL_NO_QUORUM;
import static dev.millrace.engine.web.Condition.SNAPSHOT_FAILING;
import static dev.millrace.engine.web.Condition.TWO_MASTERS;
import static dev.millrace.engine.web.Condition.VOTER_NOT_READY;
import static dev.millrace.engine.web.Condition.WRITES_WAIT_FOR_DISK;
import static dev.millrace.engine.web.Situation.ABSENT;
import static dev.millrace.engine.web.Situation.CONNECTED;
import static dev.millrace.engine.web.Situation.MASTER;
import static dev.millrace.engine.web.Situation.REPLICA;
import static dev.millrace.engine.web.Situation.SENTINEL;
import static dev.millrace.engine.web.Situation.STALE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.millrace.engine.protocol.Json;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.web.Condition.Severity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds the status page's verdict and docs/alerts.yml together. */
class VerdictTest {
  private static final Path ALERTS = Path.of("../../docs/alerts.yml").toAbsolutePath();

  /** Longer than the delay of any alert. */
  private static final int MINUTES = 35;

  private static final String BEHIND = ",offset=742000000,lag_bytes=158000000,lag_seconds=30";
  private static final String FAR_BEHIND = ",offset=9,lag_seconds=900";
  private static final String LOADING =
      STALE + "repl_skip_state:loading master_link_status:down unready:base ";
  private static final String LEADER =
      MASTER + "consensus_state:leading consensus_nodes:3 consensus_members:3 ";

  private static final String FETCHING = STALE + "repl_skip_state:fetching log_covers_replicas:0 ";
  private static final String FETCHER = CONNECTED + FAR_BEHIND + ",returning=fetching";

  /** The catch-up time of a replica that gains only in the lulls of the writes. */
  private static final String IN_LULLS = "[-1|9|9]";

  /** That of a replica that gains from its third minute on. */
  private static final String SOON = "[-1|-1" + "|9".repeat(MINUTES) + "]";

  /** Each condition, on both sides of its threshold and with its exceptions. */
  static Stream<Situation> situations() {
    return Stream.of(ofServers(), ofReplicas(), ofReaders(), ofFailovers()).flatMap(List::stream);
  }

  private static List<Situation> ofServers() {
    String memory = MASTER + "maxmemory_policy:noeviction maxmemory:100 ";
    return List.of(
        Situation.of(MASTER),
        Situation.of(MASTER + "unready:why unwritable:why", NOT_READY, MASTER_REFUSES_WRITES),
        Situation.of(MASTER + "unready:why unwritable:why loading:1", NOT_READY),
        Situation.of(memory + "used_memory:90"),
        Situation.of(memory + "used_memory:91", MEMORY_NEAR_LIMIT),
        Situation.of(memory + "used_memory:91 maxmemory:0"),
        Situation.of(memory + "used_memory:91 maxmemory_policy:allkeys-lru"),
        Situation.of(MASTER + "rejected_connections:5 aof_bad_files:1 errorstat_OOM:count=5"),
        Situation.of(
            memory + "used_memory:100 maxmemory_policy:volatile-lru errorstat_OOM:count=+1",
            OUT_OF_MEMORY),
        Situation.of(MASTER + "rejected_connections:+1", REJECTS_CONNECTIONS),
        Situation.of(MASTER + "aof_bad_files:+1", AOF_FILE_BAD),
        Situation.of(MASTER + "tls_cert_expires_in_seconds:1209600"),
        Situation.of(MASTER + "tls_cert_expires_in_seconds:1209599", CERTIFICATE_EXPIRING),
        Situation.of(MASTER + "aof_last_write_status:err", AOF_WRITE_FAILING),
        Situation.of(MASTER + "rdb_last_bgsave_status:err", SNAPSHOT_FAILING),
        Situation.of(MASTER + "aof_last_bgrewrite_status:err", SNAPSHOT_FAILING),
        Situation.of(MASTER + "aof_needs_repair:1", AOF_NEEDS_REPAIR),
        Situation.of(MASTER + "aof_doubtful_commands:1", AOF_IN_DOUBT),
        Situation.of(MASTER + "aof_current_fsync_microseconds:30000000"),
        Situation.of(MASTER + "aof_current_fsync_microseconds:31000000", FSYNC_HANGS),
        Situation.of(MASTER + "write_stall_total_microseconds:+2900000"),
        Situation.of(MASTER + "write_stall_total_microseconds:+3100000", WRITES_WAIT_FOR_DISK));
  }

  private static List<Situation> ofReplicas() {
    String notGaining = "master_catch_up_seconds:-1 ";
    return List.of(
        Situation.of(REPLICA),
        Situation.of(REPLICA + "repl_skip_state:incomplete"),
        Situation.of(REPLICA + "repl_stuck:1", REPLICA_STUCK),
        Situation.of(STALE, REPLICA_DATA_STALE),
        Situation.of(STALE + notGaining, REPLICA_DATA_STALE, REPLICA_NOT_CATCHING_UP),
        Situation.of(
            STALE + notGaining + "master_link_status:down", REPLICA_DATA_STALE, MASTER_LINK_DOWN),
        Situation.of(LOADING + "total_net_repl_input_bytes:+61000"),
        Situation.of(LOADING + "total_net_repl_input_bytes:+59000", REPLICA_RETURN_STALLED),
        Situation.of(FETCHING),
        Situation.of(FETCHING + notGaining, REPLICA_NOT_CATCHING_UP),
        Situation.of(FETCHING + "master_catch_up_seconds:" + IN_LULLS, REPLICA_NOT_CATCHING_UP),
        Situation.of(FETCHING + "master_catch_up_seconds:" + SOON),
        Situation.of(REPLICA + "repl_differs:1", REPLICA_DIFFERS),
        Situation.of(REPLICA + "log_covers_replicas:0", REPLICA_LACKS_HISTORY),
        Situation.of(REPLICA + "log_covers_replicas:0 slave_priority:0"));
  }

  private static List<Situation> ofReaders() {
    String group = MASTER + "change_stream_group0:name=g,pending=0,behind_bytes=";
    String keepsNothing = MASTER + "log_retention_seconds:0 log_retention_bytes:0 ";
    return List.of(
        Situation.of(CONNECTED + ",lag_seconds=10,offset=644000000,left_seconds=900"),
        Situation.of(CONNECTED + ",lag_seconds=11", REPLICA_STALE),
        Situation.of(CONNECTED + ",offset=643999999", REPLICA_LAGGING),
        Situation.of(CONNECTED + ",left_seconds=899", LAGGING_REPLICA_AT_RISK),
        Situation.of(CONNECTED + BEHIND + " staleness:30"),
        Situation.of(CONNECTED + ",lag_seconds=60 staleness:0"),
        Situation.of(CONNECTED + ",lag_seconds=61 staleness:0", REPLICA_STALE),
        Situation.of(CONNECTED + FAR_BEHIND + ",state=send_bulk"),
        Situation.of(CONNECTED + FAR_BEHIND + ",catch_up_seconds=-1,returning=loading"),
        Situation.of(CONNECTED + FAR_BEHIND + ",catch_up_seconds=9,returning=fetching"),
        Situation.of(
            CONNECTED + FAR_BEHIND + ",catch_up_seconds=-1,returning=fetching",
            REPLICA_STALE,
            REPLICA_LAGGING),
        Situation.of(FETCHER + ",catch_up_seconds=" + IN_LULLS, REPLICA_STALE, REPLICA_LAGGING),
        Situation.of(FETCHER + ",catch_up_seconds=" + SOON),
        Situation.of(CONNECTED + FAR_BEHIND + ",port=0"),
        Situation.of(CONNECTED + ",port=0,left_seconds=899", LAGGING_REPLICA_AT_RISK),
        Situation.of(ABSENT),
        Situation.of(ABSENT + ",left_seconds=900"),
        Situation.of(ABSENT + ",left_seconds=899", ABSENT_REPLICA_AT_RISK),
        Situation.of(ABSENT + ",left_seconds=0,state=lost", ABSENT_REPLICA_LOST),
        Situation.of(MASTER + "log_retention_seconds:-1"),
        Situation.of(MASTER + "log_retention_seconds:3600"),
        Situation.of(MASTER + "log_retention_seconds:3599", RETENTION_TOO_SHORT),
        Situation.of(keepsNothing + "aof_enabled:0"),
        Situation.of(keepsNothing + "aof_enabled:1", RETENTION_TOO_SHORT),
        Situation.of(group + "256000000"),
        Situation.of(group + "256000001", CONSUMER_GROUP_LAGGING));
  }

  private static List<Situation> ofFailovers() {
    return List.of(
        Situation.of(MASTER + "two_masters:0 cluster_state:ok cluster_slots_fail:0"),
        Situation.of(MASTER + "two_masters:1 other_master:a:1", TWO_MASTERS),
        Situation.of(MASTER + "cluster_state:fail", CLUSTER_DOWN),
        Situation.of(MASTER + "cluster_state:ok cluster_slots_fail:1", CLUSTER_DOWN),
        Situation.of(SENTINEL + "sentinel_tilt:1"),
        Situation.of(SENTINEL + "two_masters:1 second:b:1", TWO_MASTERS),
        Situation.of(SENTINEL + "flags:s_down,master", SENTINEL_MASTER_DOWN),
        Situation.of(SENTINEL + "noquorum:1", SENTINEL_NO_QUORUM),
        Situation.of(SENTINEL + "promotable:0", SENTINEL_NO_CANDIDATE),
        Situation.of(REPLICA + "consensus_state:following unready:reads"),
        Situation.of("consensus_state:searching loading:0", NO_LEADER),
        Situation.of("consensus_state:searching loading:1"),
        Situation.of(LEADER + "consensus_members:2", COPIES_OUT_OF_SYNC),
        Situation.of(
            LEADER + "consensus_tolerated_node_failures:1 consensus_tolerated_voter_failures:1"),
        Situation.of(LEADER + "consensus_tolerated_node_failures:0", NO_NODE_TO_SPARE),
        Situation.of(LEADER + "consensus_tolerated_voter_failures:0", NO_VOTER_TO_SPARE),
        Situation.of("voter_ready:0", VOTER_NOT_READY));
  }

  /** The verdict after the situation has lasted this long. */
  private static Verdict watching(Situation situation, int minutes) {
    Verdict verdict = new Verdict();
    for (int minute = 0; minute <= minutes; minute++) {
      verdict.sample(situation.after(Duration.ofMinutes(minute)));
    }
    return verdict;
  }

  private static List<Verdict.Entry> entries(String fields, int minutes) {
    Situation situation = Situation.of(fields);
    return watching(situation, minutes).entries(situation.after(Duration.ofMinutes(minutes)));
  }

  @Test
  void everyAlertOnAServerIsAConditionWithTheSameSeverityAndDelay() throws IOException {
    String rules = Files.readString(ALERTS).split("- name: millrace-backup", -1)[0];
    List<String> alerts =
        Pattern.compile("(?s)- alert: (\\w+).*?(?:for: (\\d+)m\\s+)?labels: \\{severity: (\\w+)")
            .matcher(rules)
            .results()
            // A server that is down serves no verdict; its page says that it cannot refresh.
            .filter(rule -> !rule.group(1).equals("MillraceDown"))
            .map(rule ->
                rule.group(1) + " " + rule.group(3) + " " + Objects.toString(rule.group(2), "0"))
            .toList();

    assertThat(
            faults()
                .map(each ->
                    each.alert() + " " + each.severity.label() + " " + each.alertDelay.toMinutes()))
        .containsExactlyInAnyOrderElementsOf(alerts);
  }

  private static Stream<Condition> faults() {
    return Stream.of(Condition.values()).filter(each -> each.severity != Severity.NOTE);
  }

  @Test
  void everyFaultHasARemedyAndASituation() {
    assertThat(faults()).allMatch(each -> !each.remedy.isEmpty());
    assertThat(situations().flatMap(each -> each.faults().stream())).containsAll(faults().toList());
  }

  @ParameterizedTest
  @MethodSource("situations")
  void theVerdictHasTheFaultsOfASituation(Situation situation) {
    List<Finding> findings =
        watching(situation, MINUTES).findings(situation.after(Duration.ofMinutes(MINUTES)));

    assertThat(findings)
        .noneMatch(finding -> finding.text().contains("NaN"))
        .extracting(Finding::condition)
        .filteredOn(condition -> condition.severity != Severity.NOTE)
        .containsExactlyInAnyOrderElementsOf(situation.faults());
  }

  @Test
  @Tag("long")
  void prometheusFiresTheSameAlertsOnTheMetricsOfEachSituation(@TempDir Path directory)
      throws IOException {
    // JSON is YAML.
    Object tests =
        Map.of(
            "rule_files", List.of(ALERTS.toString()),
            "tests", situations().map(VerdictTest::promtoolTest).toList());
    Files.writeString(directory.resolve("tests.yml"), Json.of(tests));

    Program.run(directory, Program.require("promtool").toString(), "test", "rules", "tests.yml")
        .outputOfSuccess();
  }

  private static Object promtoolTest(Situation situation) {
    Map<String, String> values = new TreeMap<>();
    for (int minute = 0; minute <= MINUTES; minute++) {
      Metrics scrape = new Metrics(situation.after(Duration.ofMinutes(minute)).metrics(0));
      new String(scrape.response().body(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> line.replace("+Inf", "Inf").split(" ", 2))
          .forEach(sample -> values.merge(sample[0], sample[1], (all, one) -> all + " " + one));
    }
    List<Map<String, String>> series = new ArrayList<>();
    values.forEach((name, samples) -> series.add(Map.of("series", name, "values", samples)));
    String firing = "ALERTS{alertstate=\"firing\"}";
    return Map.of(
        "name",
        situation.fields(),
        "interval",
        "1m",
        "input_series",
        series,
        "promql_expr_test",
        List.of(
            expectation(firing, situation),
            // No other alert has fired on the way.
            expectation("max_over_time(" + firing + "[1h])", situation)));
  }

  private static Object expectation(String alerts, Situation situation) {
    return Map.of(
        "expr",
        "count by (alertname) (" + alerts + ")",
        "eval_time",
        MINUTES + "m",
        "exp_samples",
        situation.faults().stream()
            .map(each -> Map.of("labels", "{alertname=\"" + each.alert() + "\"}", "value", 1))
            .toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {FETCHING + "master_catch_up_seconds:", FETCHER + ",catch_up_seconds="})
  void aReturnTurnsAndStaysRedOnlyIfItKeepsFailingToGain(String fields) {
    for (int minute = 0; minute <= MINUTES; minute++) {
      assertThat(entries(fields + SOON, minute)).allMatch(each -> each.severity() == Severity.NOTE);
    }
    for (int minute = 10; minute <= MINUTES; minute++) {
      assertThat(entries(fields + IN_LULLS, minute).getFirst().severity())
          .isEqualTo(Severity.WARNING);
    }
  }

  @Test
  void aStandbyThatIsBehindIsAFaultAtOnceAndIsNamedOnce() {
    assertThat(entries(CONNECTED + BEHIND + ",catch_up_seconds=-1", 0))
        .extracting(Verdict.Entry::severity, entry -> entry.finding().text())
        .containsExactly(
            tuple(
                Severity.WARNING,
                "The replica 10.0.0.7:6379 is 158 MB and 30 s behind, and is not gaining."));
    assertThat(entries(CONNECTED + FAR_BEHIND, 0)).hasSize(1);
  }

  @Test
  void aSentinelNotesAReplicaThatIsBehind() {
    assertThat(entries(SENTINEL + "behind:10000", 0)).isEmpty();
    assertThat(entries(SENTINEL + "behind:21000", 0))
        .extracting(Verdict.Entry::severity, entry -> entry.finding().text())
        .containsExactly(
            tuple(Severity.NOTE, "The data of the replica b:1 of main is up to 21 s old."));
  }

  @Test
  void aReplicaAtRiskThatReconnectsAtOnceIsNoFault() {
    assertThat(entries(ABSENT + ",left_seconds=60,absent_seconds=0", 0))
        .extracting(Verdict.Entry::severity)
        .containsExactly(Severity.NOTE);
  }

  @Test
  void whatPassesByItselfIsANoteUntilItsAlertWouldFire() {
    String fields = MASTER + "log_retention_seconds:60";

    assertThat(entries(fields, 14))
        .extracting(Verdict.Entry::severity)
        .containsExactly(Severity.NOTE);
    assertThat(entries(fields, 15))
        .extracting(Verdict.Entry::severity)
        .containsExactly(Severity.WARNING);
  }

  @Test
  void theDelayBeginsAgainOnceAConditionHasEnded() {
    Situation burst = Situation.of(MASTER + "log_retention_seconds:60");
    Verdict verdict = watching(burst, 20);
    verdict.sample(Situation.of(MASTER).after(Duration.ofMinutes(21)));

    assertThat(verdict.entries(burst.after(Duration.ofMinutes(22))))
        .extracting(Verdict.Entry::severity)
        .containsExactly(Severity.NOTE);
  }

  @Test
  void theMostUrgentComesFirstAndNamesTheOtherMaster() {
    assertThat(entries(ABSENT + " rdb_last_bgsave_status:err two_masters:1 other_master:b:2", 0))
        .extracting(entry -> entry.finding().condition())
        .containsExactly(TWO_MASTERS, SNAPSHOT_FAILING, REPLICA_ABSENT);
    assertThat(entries(SENTINEL + "two_masters:1 second:b:2", 0).getFirst().finding().text())
        .contains("monitors a:1, and b:2 was promoted by hand");
  }
}
