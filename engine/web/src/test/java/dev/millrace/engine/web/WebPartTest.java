package dev.millrace.engine.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a server tells by HTTP. */
@Timeout(60)
@Tag("server")
class WebPartTest {
  private final int port = ServerProcess.freePort();
  private final HttpClient browser = HttpClient.newHttpClient();
  private ProcessPeer server;

  @BeforeEach
  void start() {
    server = LiveServer.startLean("--http-port", Integer.toString(port), "--appendonly", "yes");
    server.client().text("SET", "secret name", "secret value");
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return browser.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void shouldTellHowItIsAndNothingOfKeys() throws Exception {
    assertThat(get("/metrics").body())
        .contains("redis_up 1\n", "redis_db_keys{db=\"db0\"} 1\n", "millrace_log_written_offset");
    assertThat(get("/readyz").body()).isEqualTo("ready\n");
    assertThat(get("/healthz").body()).isEqualTo("PONG\n");
    assertThat(get("/state").body())
        .startsWith("{\"info\":\"# Server")
        .contains("\"segments\":[{\"from\":0,\"to\":", "\"resyncs\":[]")
        .doesNotContain("secret");
    assertThat(get("/").body()).contains("<title>Millrace</title>");
    assertThat(get("/other").statusCode()).isEqualTo(404);
  }

  @Test
  void shouldNotBeReadyWhileStuckAtACommandOfItsMaster() throws Exception {
    try (ScriptedMaster master =
        ScriptedMaster.start(link -> {
          link.shakeHands();
          link.send("+CONTINUE\r\n*1\r\n$6\r\nNOSUCH\r\n");
          link.stay();
        })) {
      server.follow(master.port());
      await().until(() -> get("/readyz").statusCode() == 503);
      assertThat(get("/readyz").body()).isEqualTo("repl_stuck:1\n");

      server.client().text("REPLICAOF", "NO", "ONE");

      assertThat(get("/readyz").body()).isEqualTo("ready\n");
    }
  }

  @Test
  void shouldNotBeReadyForCommandsThatItWouldRefuse() throws Exception {
    assertThat(get("/readyz?role=master").body()).isEqualTo("ready\n");
    assertThat(get("/readyz?role=mastre").statusCode()).isEqualTo(400);

    server.client().text("CONFIG", "SET", "min-replicas-to-write", "1");
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    assertThat(get("/readyz?role=master").body()).startsWith("NOREPLICAS");

    server.follow(ServerProcess.freePort());
    assertThat(get("/readyz").statusCode()).isEqualTo(200);
    assertThat(get("/readyz?role=master").body()).startsWith("READONLY");

    server.client().text("CONFIG", "SET", "replica-serve-stale-data", "no");
    assertThat(get("/readyz").statusCode()).isEqualTo(503);
    assertThat(get("/readyz").body()).startsWith("MASTERDOWN");
  }

  @Test
  void shouldNotBeReadyAsAReplicaThatHasNeverSynced() throws Exception {
    server.close();
    String nobody = Integer.toString(ServerProcess.freePort());
    server =
        LiveServer.startLean(
            "--http-port", Integer.toString(port), "--replicaof", "127.0.0.1", nobody);

    assertThat(get("/readyz").statusCode()).isEqualTo(503);
    await().until(() -> get("/readyz").body().contains("has never synced"));
  }

  @Test
  void shouldHaveEveryMetricThatTheDashboardShows() throws Exception {
    try (ProcessPeer replica = LiveServer.startLean()) {
      replica.client().text("REPLICAOF", "127.0.0.1", server.port());
      await().until(() -> replica.client().text("INFO", "replication").contains("link_status:up"));
      String metrics = get("/metrics").body();
      String dashboard = Files.readString(Path.of("../../docs/grafana.json"));

      assertThat(Pattern.compile("(redis|millrace)_[a-z_]+").matcher(dashboard).results())
          .isNotEmpty()
          .extracting(MatchResult::group)
          .allSatisfy(name -> assertThat(metrics).containsPattern("\n" + name + "[ {]"));
    }
  }

  @Test
  void shouldAnswerNothingButGet() throws Exception {
    HttpRequest post =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/metrics"))
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    assertThat(browser.send(post, HttpResponse.BodyHandlers.discarding()).statusCode())
        .isEqualTo(405);
  }
}
