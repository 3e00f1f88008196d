package dev.millrace.engine.admin.info;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the INFO fields added after Redis 7.0. */
@Timeout(120)
@Tag("server")
class LaterInfoTest {
  @AutoClose
  private final InProcessServer server =
      InProcessServer.start("--redis-version", "8.8", "--enable-debug-command", "yes");

  private String run(String line) {
    return RespClient.render(server.client().call((Object[]) line.split(" ", -1)));
  }

  @Test
  void shouldCountActiveAndLazyExpirySeparately() {
    run("DEBUG SET-ACTIVE-EXPIRE 0");
    run("HSETEX h EX 1000 FIELDS 1 lasting v");
    run("HSETEX h PX 1 FIELDS 3 met v a v b v");
    run("SET left v PX 1");
    run("SET met v PX 1");
    await().until(() -> run("EXISTS met").equals("0"));
    run("HSET h met w");
    run("DEBUG SET-ACTIVE-EXPIRE 1");

    await()
        .untilAsserted(() ->
            assertThat(server.info("stats"))
                .containsEntry("expired_keys", "2")
                .containsEntry("expired_keys_active", "1")
                .containsEntry("expired_subkeys", "3")
                .containsEntry("expired_subkeys_active", "2"));
    assertThat(server.infoField("keyspace", "db0")).endsWith(",subexpiry=1");
  }

  @Test
  void shouldReportEventLoopAndPipelineStatistics() {
    run("CONFIG RESETSTAT");
    run("DEBUG SLEEP 0.02");
    run("PING");
    Map<String, String> stats = server.info("stats");

    assertThat(stats)
        .containsEntry("avg_pipeline_length_sum", "3")
        .containsEntry("avg_pipeline_length", "1.00")
        .containsEntry("eventloop_cycles_with_clients_processing", "3");
    assertThat(Long.parseLong(stats.get("eventloop_duration_cmd_sum")))
        .isBetween(20_000L, Long.parseLong(stats.get("eventloop_duration_sum")));
  }

  @Test
  void shouldCountClientsOverTheQueryBufferLimit() {
    run("CONFIG SET client-query-buffer-limit 1mb");
    try (RespClient greedy = server.connect()) {
      String header = "*2\r\n$4\r\nECHO\r\n$9000000\r\n";
      greedy.sendRaw(
          (header + "x".repeat((1 << 20) + 1 - header.length()))
              .getBytes(StandardCharsets.US_ASCII));
      await()
          .until(() -> server.infoNumber("stats", "client_query_buffer_limit_disconnections") == 1);
    }
  }

  @Test
  void shouldCountConsecutiveFailedSaves() throws IOException {
    // Make saves fail by putting a non-empty directory in the place of dump.rdb.
    Files.createDirectories(server.directory().resolve("dump.rdb/obstacle"));
    for (int failures : List.of(1, 2)) {
      run("BGSAVE");
      await()
          .until(
              () -> server.infoNumber("persistence", "rdb_saves_consecutive_failures") == failures);
    }

    run("CONFIG SET stop-writes-on-bgsave-error no");
    Files.move(server.directory().resolve("dump.rdb"), server.directory().resolve("moved"));
    run("SAVE");
    assertThat(server.infoNumber("persistence", "rdb_saves_consecutive_failures")).isZero();
  }

  @Test
  void shouldReportListenersAndThePauseReason() {
    assertThat(server.infoField("server", "listener0"))
        .startsWith("name=tcp,bind=")
        .endsWith(",port=" + server.port());
    assertThat(server.infoField("clients", "paused_reason")).isEqualTo("none");
    run("CLIENT PAUSE 100000 WRITE");
    assertThat(server.infoField("clients", "paused_reason")).isEqualTo("client_pause");
    run("CLIENT UNPAUSE");
  }
}
