package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Browser;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Validates the metrics of every kind of server, the alert rules and the dashboard, using promtool.
 * The test lives in this module because it needs all plugins on the class path.
 */
@Timeout(600)
@Tag("server")
@Tag("long")
class MonitoringTest {
  private static final Path DOCS = Path.of("../docs").toAbsolutePath();

  /**
   * Metrics exempt from promtool's unit naming rules, because existing dashboards use these names.
   */
  private static final Set<String> ESTABLISHED_UNITS =
      Set.of(
          "millrace_aof_current_rewrite_time_sec",
          "millrace_aof_last_rewrite_time_sec",
          "millrace_arch_bits",
          "millrace_expire_cycle_cpu_milliseconds",
          "millrace_rdb_current_bgsave_time_sec",
          "millrace_rdb_last_bgsave_time_sec",
          "millrace_repl_transfer_microseconds",
          "millrace_uptime_in_days",
          "redis_aof_current_rewrite_duration_sec",
          "redis_aof_last_rewrite_duration_sec",
          "redis_expire_cycle_cpu_time_ms_total",
          "redis_instantaneous_eventloop_cycles_per_sec",
          "redis_instantaneous_ops_per_sec",
          "redis_rdb_current_bgsave_duration_sec",
          "redis_rdb_last_bgsave_duration_sec",
          "redis_sentinel_master_setting_down_after_milliseconds");

  @TempDir Path directory;

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<ServerProcess> processes = new ArrayList<>();
  private final StringBuilder exported = new StringBuilder();

  private record Node(int port, int httpPort) {
    Node() {
      this(ServerProcess.freePort(), ServerProcess.freePort());
    }
  }

  @AfterEach
  void stop() {
    processes.forEach(ServerProcess::close);
    http.close();
  }

  @Test
  void theAlertRulesShouldBeValidAndFire() {
    String promtool = Program.require("promtool").toString();
    Path tests = Path.of("src/test/resources/alerts-test.yml").toAbsolutePath();

    Program.run(DOCS, promtool, "check", "rules", "--lint-fatal", "alerts.yml").outputOfSuccess();
    Program.run(DOCS, promtool, "test", "rules", tests.toString()).outputOfSuccess();
  }

  @Test
  void shouldExportEveryMetricThatTheAlertRulesAndDashboardUse() throws Exception {
    Node master = start(new Node(), "appendonly yes\nchange-stream-key changes");
    replication(master);
    failedWrite();
    sentinel(master);
    cluster();
    consensus();
    tls();
    backup(master);

    for (String file : List.of("alerts.yml", "grafana.json")) {
      String text = Files.readString(DOCS.resolve(file));
      assertThat(Pattern.compile("\\b(redis|millrace)_[a-z_]+").matcher(text).results())
          .isNotEmpty()
          .extracting(MatchResult::group)
          .allMatch(name -> exported.indexOf("\n# TYPE " + name + " ") >= 0);
    }
  }

  @Test
  void aSentinelsPageShouldListItsServersAndEvents(@TempDir Path profile) throws Exception {
    Node master = start(new Node(), "");
    for (int priority : List.of(0, 100)) {
      String directives = "replicaof 127.0.0.1 " + master.port() + "\nreplica-priority " + priority;
      check(start(new Node(), directives), "redis_master_link_up 1");
    }
    String monitor = "sentinel monitor <i>main 127.0.0.1 " + master.port() + " 1";
    Node sentinel = start(new Node(), monitor, "--sentinel");
    String address = "http://127.0.0.1:" + sentinel.httpPort() + "/";

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(Browser.run(profile, "--dump-dom", address))
                .contains(">All is well<", "<h2>&lt;i&gt;main</h2>", ">+slave</td>")
                .contains("promoted\">yes<", "promoted\">no: it reports priority 0")
                .doesNotContain("<i>"));
  }

  private void replication(Node master) throws Exception {
    try (RespClient client = RespClient.connect(master.port());
        ScriptedMaster newer =
            ScriptedMaster.start(link -> {
              link.handshake();
              link.send("+CONTINUE\r\n*1\r\n$6\r\nNOSUCH\r\n");
              link.readUntilClosed();
            })) {
      client.text("SET", "key", "value", "EX", 1000);
      assertThat(client.wire("INCR", "key")).startsWith("-ERR");
      for (String group : List.of("größe", "grüße", "a\"\\\n")) {
        client.text("XGROUP", "CREATE", "changes", group.getBytes(StandardCharsets.UTF_8), "$");
      }
      Node replica = start(new Node(), "replicaof 127.0.0.1 " + master.port());
      check(replica, "redis_master_link_up 1", "millrace_ready 1", "millrace_writable 0");
      check(master, "slave_state=\"online\"", "{group=\"größe\"}", "{group=\"grüße\"}");

      try (RespClient toReplica = RespClient.connect(replica.port())) {
        toReplica.text("REPLICAOF", "127.0.0.1", newer.port());
      }
      check(replica, "millrace_repl_stuck 1", "millrace_ready 0");
      check(master, "\nmillrace_absent_replica_resumable{");
    }
  }

  private void failedWrite() throws Exception {
    Node master = start(new Node(), "enable-debug-command yes");
    // A delayed replica does not repair itself.
    Node replica = start(new Node(), "repl-apply-delay 1\nreplicaof 127.0.0.1 " + master.port());
    check(replica, "\nredis_master_link_up 1");
    try (RespClient client = RespClient.connect(master.port())) {
      client.text("SET", "key", "value");
      client.text("DEBUG", "REPLICATE", "INCR", "key");
      client.text("CONFIG", "SET", "maxmemory", 1, "maxmemory-policy", "volatile-lru");
      assertThat(client.wire("SET", "other", "value")).startsWith("-OOM");
      await()
          .untilAsserted(() -> {
            client.wire("SET", "other", "value");
            assertThat(get(master, "/state").body()).contains("refused with OOM");
          });
    }
    check(replica, "millrace_repl_differs 1");
  }

  private void backup(Node master) throws Exception {
    Node endpoint = new Node();
    try (FakeS3 s3 = new FakeS3(new MemoryStore())) {
      List<String> arguments =
          new ArrayList<>(List.of("backup", "127.0.0.1:" + master.port(), "s3://backups"));
      arguments.addAll(List.of("--metrics-listen", "127.0.0.1:" + endpoint.httpPort()));
      arguments.addAll(s3.options());
      Thread backup = Thread.ofPlatform().start(() -> CommandLineRun.of(arguments.toArray()));
      try {
        await()
            .atMost(Duration.ofMinutes(1))
            .ignoreExceptions()
            .until(() -> get(endpoint, "/metrics").statusCode() == 200);
        check(endpoint, "\nmillrace_backup_active 1", "\nmillrace_backup_lag_seconds{");
      } finally {
        backup.interrupt();
        backup.join();
      }
    }
  }

  private void sentinel(Node master) throws Exception {
    String monitor = "sentinel monitor main 127.0.0.1 " + master.port() + " 2";
    Node sentinel = start(new Node(), monitor, "--sentinel");

    check(
        sentinel,
        "master_name=\"main\",master_status=\"ok\"} 1",
        "redis_sentinel_master_ckquorum_status{master_name=\"main\"} 0");
    assertThat(get(sentinel, "/readyz").statusCode()).isEqualTo(200);
    assertThat(get(sentinel, "/readyz?role=master").statusCode()).isEqualTo(503);
    assertThat(get(sentinel, "/state").body()).contains("\"masters\":[{\"name\":\"main\"");
  }

  private void cluster() throws Exception {
    Node node = start(new Node(), "cluster-enabled yes\ncluster-port " + ServerProcess.freePort());
    check(node, "redis_cluster_state 0", "millrace_ready 0");

    try (RespClient client = RespClient.connect(node.port())) {
      client.text("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
    }
    check(node, "redis_cluster_state 1", "redis_cluster_slots_ok 16384", "millrace_ready 1");
  }

  private void tls() throws Exception {
    String request = " req -x509 -newkey ed25519 -nodes -subj /CN=a -keyout key.pem -out cert.pem";
    Program.run(directory, "sh", "-c", Program.require("openssl") + request).outputOfSuccess();
    String directives =
        "tls-port %d\ntls-cert-file %2$s/cert.pem\ntls-key-file %2$s/key.pem\ntls-auth-clients no"
            .formatted(ServerProcess.freePort(), directory);

    check(start(new Node(), directives), "\nmillrace_tls_cert_expires_in_seconds ");
  }

  private void consensus() throws Exception {
    Node voter = new Node();
    String voters = "consensus-voters 127.0.0.1:" + voter.port();
    Node node = start(new Node(), voters);
    check(node, "millrace_ready 0", "millrace_writable 0");
    assertThat(get(node, "/readyz?role=member").statusCode()).isEqualTo(503);

    start(voter, voters, "--voter");
    check(voter, "millrace_voter_state{state=\"leader\"} 1", "millrace_voter_ready 1");
    check(node, "millrace_consensus_state{state=\"leading\"} 1", "millrace_writable 1");
    assertThat(get(voter, "/state").body()).contains("\"voter_state\":\"leader\"");

    Node follower = start(new Node(), voters + "\navailability-zone west");
    check(follower, "millrace_consensus_in_sync 1", "millrace_ready 0");
    check(
        node,
        "millrace_consensus_nodes 2",
        "millrace_consensus_tolerated_node_failures 1",
        "millrace_consensus_tolerated_voter_failures 0");
    await()
        .untilAsserted(() ->
            assertThat(get(node, "/state").body())
                .contains(
                    follower.port() + "\",\"state\":\"in-sync\",\"zone\":\"west\"",
                    voter.port() + "\",\"state\":\"leader\"",
                    "Admitted in-sync replica"));
    for (Node member : List.of(voter, node, follower)) {
      await().until(() -> get(member, "/readyz?role=member").statusCode() == 200);
    }
  }

  private Node start(Node node, String directives, String... options) throws Exception {
    Path home = Files.createDirectory(directory.resolve("node-" + node.port()));
    String common =
        "bind 127.0.0.1\nport %d\nhttp-port %d\ndir %s\n"
            .formatted(node.port(), node.httpPort(), home);
    List<String> command = new ArrayList<>(LiveServer.program());
    command.add(
        Files.writeString(home.resolve("node.conf"), common + directives + "\n").toString());
    command.addAll(List.of(options));
    processes.add(
        new ServerProcess(
            "millrace", node.port(), new ProcessBuilder(command), home.resolve("log")));
    processes.getLast().awaitReady();
    return node;
  }

  /** Waits until the node's metrics contain these strings, then validates them with promtool. */
  private void check(Node node, String... expected) throws Exception {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertThat(get(node, "/metrics").body()).contains(expected));
    String metrics = get(node, "/metrics").body();
    exported.append(metrics);
    Files.writeString(directory.resolve("metrics.txt"), metrics);

    String command = Program.require("promtool") + " check metrics <metrics.txt";
    assertThat(Program.run(directory, "sh", "-c", command).output().lines())
        .filteredOn(
            line -> !(line.contains("unit") && ESTABLISHED_UNITS.contains(line.split(" ")[0])))
        .isEmpty();
  }

  private HttpResponse<String> get(Node node, String path)
      throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + node.httpPort() + path);
    return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
  }
}
