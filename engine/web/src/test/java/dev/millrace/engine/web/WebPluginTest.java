package dev.millrace.engine.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.RawReplica;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the HTTP endpoints of a real server process. */
@Timeout(60)
@Tag("server")
class WebPluginTest {
  private final int port = ServerProcess.freePort();
  private final HttpClient browser = HttpClient.newHttpClient();
  private ProcessPeer server;

  @BeforeEach
  void start() {
    server =
        LiveServer.startLean(
            "--http-port",
            Integer.toString(port),
            "--appendonly",
            "yes",
            "--rename-command",
            "SLOWLOG",
            "");
    server.client().text("SET", "secret name", "secret value");
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return send(request(path));
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return browser.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void shouldExposeServerStateButNoKeyNames() throws Exception {
    server.client().text("CONFIG", "SET", "slowlog-log-slower-than", "0");
    server.client().wire("EVAL", "return redis.error_reply(KEYS[1] .. ' is locked')", 1, "secret");

    String metrics = get("/metrics").body();
    assertThat(metrics)
        .contains("redis_up 1\n", "redis_db_keys{db=\"db0\"} 1\n", "redis_slowlog_last_id")
        .doesNotContain("secret");
    assertThat(Files.readAllLines(Path.of("src/test/resources/released-metrics.txt")))
        .allSatisfy(name -> assertThat(metrics).containsPattern("\n" + name + "[ {]"));
    assertThat(get("/readyz").body()).isEqualTo("ready\n");
    assertThat(get("/healthz").body()).isEqualTo("PONG\n");
    assertThat(get("/state").body())
        .contains("\"keys\":1,", "\"segments\":[{\"from\":0,\"to\":", "\"resyncs\":[]")
        .doesNotContain("secret", "executable", "config_file", "run_id", "replid");
    assertThat(get("/").body()).contains("<title>Millrace</title>");
    assertThat(get("/other").statusCode()).isEqualTo(404);
    assertThat(server.client().text("INFO", "commandstats"))
        .as("monitoring does not count as commands")
        .doesNotContain("cmdstat_millrace", "cmdstat_latency");
  }

  @Test
  void theMetricsAndThePageShouldShowTheOutageThatIsCovered() throws Exception {
    assertThat(get("/metrics").body())
        .contains("\nmillrace_log_first_byte_age_seconds ", "\nmillrace_log_retention_seconds ")
        .contains("\nmillrace_log_covers_replicas 1", "\nmillrace_log_fetch_bytes 0")
        .contains("\nmillrace_log_fetch_state{state=\"none\"} 1");
    assertThat(get("/state").body())
        .contains("\"log_first_byte_age_seconds\":", "\"log_retention_seconds\":")
        .contains("\"log_covers_replicas\":", "\"log_fetch_bytes\":", "\"log_fetch_state\":");
    assertThat(get("/metrics").body()).contains("\nmillrace_log_peak_write_bytes{outage=\"1h\"} ");
    await()
        .untilAsserted(() ->
            assertThat(get("/days").body()).containsPattern("\"step-ms\":60000,\"bytes\":.[1-9]"));
  }

  @Test
  void shouldServeKeyPrefixesOnlyWhenEnabled() throws Exception {
    String always = "/prefixes?from=0&to=99999999999";
    server.client().text("MSET", "secret:1", "a", "secret:2", "b");
    await()
        .untilAsserted(() ->
            assertThat(get("/writes").body())
                .containsPattern("000,[1-9]")
                .doesNotContain("secret"));
    assertThat(get(always).statusCode()).isEqualTo(403);

    server.client().text("CONFIG", "SET", "http-key-names", "yes");
    await()
        .atMost(Duration.ofSeconds(40))
        .untilAsserted(() ->
            assertThat(get(always).body()).contains("[\"secret:*\",2,56]", "\"partial\":false"));
    for (String empty : List.of("from=1&to=2", "from=99999999998&to=99999999999")) {
      await()
          .untilAsserted(
              () -> assertThat(get("/prefixes?again&" + empty).body()).contains("\"prefixes\":[]"));
    }
    assertThat(get("/prefixes?from=2&to=1").statusCode()).isEqualTo(400);

    server.client().text("CONFIG", "SET", "http-password", "sesame");
    assertThat(get(always).statusCode()).isEqualTo(401);
    assertThat(get("/writes").statusCode()).isEqualTo(401);
  }

  @Test
  void prefixStatsShouldHandleWritesWithoutATimestamp() throws Exception {
    server.client().text("CONFIG", "SET", "http-key-names", "yes");
    Path times = server.directory().resolve("appendonlydir/ledger/times");
    int markBytes = 24;
    WriteTimesFile marks = new WriteTimesFile(server.directory().resolve("appendonlydir"));
    await().until(() -> marks.firstFrom(1) != null);
    // Remove the latest write's timestamp by truncating the AOF's timestamp file to one record.
    // Timestamps can be missing in production too: after a burst, the newest writes have none until
    // the server next appends to this file.
    Files.write(times, Arrays.copyOf(Files.readAllBytes(times), markBytes));
    long second = System.currentTimeMillis() / 1000;

    await()
        .untilAsserted(() ->
            assertThat(get("/prefixes?again&from=0&to=99999999999").body())
                .contains("[\"*\",1,", "\"partial\":false"));

    await()
        .untilAsserted(() ->
            assertThat(get("/prefixes?from=0&to=" + second).body()).contains("\"partial\":true"));
  }

  @Test
  void aPasswordShouldProtectEverythingButTheHealthChecks() throws Exception {
    server.client().text("CONFIG", "SET", "http-password", "sesame");

    for (String path : List.of("/", "/metrics", "/state", "/days")) {
      HttpResponse<String> refused = get(path);
      assertThat(refused.statusCode()).isEqualTo(401);
      assertThat(refused.headers().firstValue("WWW-Authenticate")).isPresent();
      assertThat(send(request(path).header("Authorization", "Bearer sesame")).statusCode())
          .isEqualTo(200);
    }
    assertThat(get("/healthz").statusCode()).isEqualTo(200);
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
  }

  @Test
  void aStuckReplicaShouldNotBeReady() throws Exception {
    try (ScriptedMaster master =
        ScriptedMaster.start(link -> {
          link.handshake();
          link.send("+CONTINUE\r\n*1\r\n$6\r\nNOSUCH\r\n");
          link.readUntilClosed();
        })) {
      server.follow(master.port());
      await().until(() -> get("/readyz").statusCode() == 503);
      assertThat(get("/readyz").body()).startsWith("This replica is stuck");
      assertThat(get("/state").body()).contains("\"alert\":\"MillraceReplicaStuck\"");

      server.client().text("REPLICAOF", "NO", "ONE");

      assertThat(get("/readyz").body()).isEqualTo("ready\n");
    }
  }

  @Test
  void readinessShouldReportAFailoverWritePause() throws Exception {
    try (RawReplica _ = RawReplica.sync(server.port())) {
      await().until(() -> server.client().text("INFO", "replication").contains("state=online"));
      server.client().text("SET", "not acknowledged", "by the replica");
      assertThat(server.client().text("FAILOVER")).isEqualTo("OK");

      assertThat(get("/readyz").statusCode()).isEqualTo(200);
      assertThat(get("/readyz?role=master").body()).contains("paused for a failover");

      server.client().text("FAILOVER", "ABORT");
      assertThat(get("/readyz?role=master").body()).isEqualTo("ready\n");
    }
  }

  @Test
  void readinessShouldDependOnTheRequestedRole() throws Exception {
    assertThat(get("/readyz?role=master").body()).isEqualTo("ready\n");
    server.client().text("CLIENT", "PAUSE", 60_000, "WRITE");
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    assertThat(get("/readyz?role=master").body()).contains("CLIENT PAUSE");
    server.client().text("CLIENT", "UNPAUSE");
    assertThat(get("/readyz?role=mastre").statusCode()).isEqualTo(400);
    assertThat(get("/readyz?role=master&role=member").statusCode()).isEqualTo(400);

    server.client().text("CONFIG", "SET", "min-replicas-to-write", "1");
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    assertThat(get("/readyz?role=master").body()).startsWith("NOREPLICAS");
    assertThat(get("/readyz?role=member").body()).isEqualTo("ready\n");

    server.follow(ServerProcess.freePort());
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    assertThat(get("/readyz?role=master").body()).startsWith("READONLY");
    assertThat(get("/readyz?role=member").body()).contains("no link to its master");

    server.client().text("CONFIG", "SET", "replica-serve-stale-data", "no");
    assertThat(get("/readyz").statusCode()).isEqualTo(503);
    assertThat(get("/readyz").body()).startsWith("MASTERDOWN");
  }

  @Test
  void shouldNotBeReadyAsAReplicaThatHasNeverSynced() throws Exception {
    server.close();
    String unusedPort = Integer.toString(ServerProcess.freePort());
    server =
        LiveServer.startLean(
            "--http-port", Integer.toString(port), "--replicaof", "127.0.0.1", unusedPort);

    assertThat(get("/readyz").statusCode()).isEqualTo(503);
    await().until(() -> get("/readyz").body().contains("has never synced"));
  }

  @Test
  void shouldRejectPostRequests() throws Exception {
    assertThat(send(request("/metrics").POST(HttpRequest.BodyPublishers.noBody())).statusCode())
        .isEqualTo(405);
  }
}
