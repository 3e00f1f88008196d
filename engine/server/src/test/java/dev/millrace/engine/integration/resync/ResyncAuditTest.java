package dev.millrace.engine.integration.resync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RawReplica;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests MILLRACE RESYNCS, which lists past sync requests from replicas. The requests are stored in
 * the AOF's metadata (the ledger).
 */
@Timeout(120)
@SuppressWarnings("NullAway") // a null reply would fail the test anyway
@Tag("server")
class ResyncAuditTest {
  @TempDir Path directory;
  @TempDir Path other;

  private static Map<String, String> newest(RespClient client) {
    return resyncs(client, "1").getFirst();
  }

  private static List<Map<String, String>> resyncs(RespClient client, String count) {
    return ((List<?>) client.call("MILLRACE", "RESYNCS", count))
        .stream().map(each -> fields((List<?>) each)).toList();
  }

  private static Map<String, String> fields(List<?> flat) {
    Map<String, String> fields = new LinkedHashMap<>();
    for (int i = 0; i < flat.size(); i += 2) {
      Object value = flat.get(i + 1);
      fields.put(text(flat.get(i)), value instanceof List<?> ? value.toString() : text(value));
    }
    return fields;
  }

  private static String text(Object value) {
    return value instanceof byte[] bytes
        ? new String(bytes, java.nio.charset.StandardCharsets.UTF_8)
        : String.valueOf(value);
  }

  @Test
  void theHistoryCommandShouldListCurrentAndPreviousReplicationIds() {
    String before;
    long previousEnd;
    try (InProcessServer server = InProcessServer.start(directory, "--appendonly", "yes")) {
      server.client().text("SET", "k", "v");
      before = server.infoField("replication", "master_replid");
      previousEnd = server.offset();
    }
    try (InProcessServer again = InProcessServer.start(directory, "--appendonly", "yes")) {
      again.client().text("SET", "k", "w");
      Map<String, String> history = fields((List<?>) again.client().call("MILLRACE", "HISTORY"));
      assertThat(history)
          .containsExactly(
              Map.entry(
                  again.infoField("replication", "master_replid"), Long.toString(again.offset())),
              Map.entry(before, Long.toString(previousEnd)));
      assertThat(again.infoNumber("replication", "master_replids_known")).isEqualTo(2);
      assertThat(RespClient.render(again.client().call("MILLRACE", "HISTORY", "more")))
          .contains("ERR");
    }
  }

  @Test
  void l5_aPsyncOffsetInsideACommandShouldCauseAFullSync() {
    try (InProcessServer master = InProcessServer.start(directory, "--repl-backlog-size", "16kb")) {
      RespClient client = master.client();
      client.text("SET", "k", "v");
      long between = master.offset();
      client.text("MULTI");
      client.text("SET", "k", "w");
      client.text("SET", "k", "x");
      client.text("EXEC");
      long multi = between + "*1\r\n$5\r\nMULTI\r\n".length();
      String id = master.infoField("replication", "master_replid");
      assertThat(psyncReply(master, id, between)).isEqualTo("CONTINUE");
      assertThat(psyncReply(master, id, between + 3)).isEqualTo("FULLRESYNC");
      assertThat(newest(client)).containsEntry("rule", "within-command");
      // Write enough to push the commands above out of the backlog. The master must then read the
      // AOF to tell whether a PSYNC offset is valid.
      for (int i = 0; i < 200; i++) {
        client.text("SET", "k" + i, "v".repeat(20_000));
      }
      await()
          .until(
              () -> master.infoNumber("replication", "repl_backlog_first_byte_offset") > multi + 1);
      assertThat(psyncReply(master, id, multi)).isEqualTo("FULLRESYNC");
      assertThat(newest(client)).containsEntry("rule", "within-command");
      assertThat(psyncReply(master, id, between)).isEqualTo("CONTINUE");
      assertThat(newest(client)).containsEntry("rule", "in-log");
    }
  }

  private static String psyncReply(InProcessServer master, String id, long offset) {
    try (RespClient replica = RespClient.connect(master.port())) {
      replica.text("REPLCONF", "capa", "psync2");
      replica.send("PSYNC", id, offset + 1);
      return replica.nextLine().substring(1).split(" ")[0];
    }
  }

  @Test
  void shouldRecordTheDetailsOfEachResync() {
    String id;
    try (InProcessServer master = InProcessServer.start(directory, "--repl-backlog-size", "16kb")) {
      RespClient client = master.client();
      assertThat((List<?>) client.call("MILLRACE", "RESYNCS")).isEmpty();
      client.text("SET", "k", "v".repeat(1000));
      client.text("WAITAOF", 1, 0, 5000);
      long syncOffset = master.offset();
      try (RawReplica replica = RawReplica.psyncAsServer(master.port())) {
        await().until(() -> master.infoField("replication", "slave0").contains("state=online"));
        assertThat(newest(client))
            .containsEntry("outcome", "full")
            .containsEntry("rule", "first-sync")
            .containsEntry("asked-id", "?")
            .containsEntry("asked-offset", "-1")
            .containsEntry("memory", "[0, " + syncOffset + "]")
            .containsEntry("log", "[0, " + syncOffset + "]")
            .containsEntry("setting", "")
            .containsEntry("state", "under-way")
            .containsEntry("bytes", "-1");
        assertThat(client.call("WAIT", "1", "5000")).isEqualTo(1L);
        assertThat(newest(client)).containsEntry("state", "done");
        assertThat(Long.parseLong(newest(client).get("bytes")))
            .isGreaterThanOrEqualTo(replica.rdb().length);
        assertThat(Long.parseLong(newest(client).get("microseconds"))).isPositive();
        id = master.infoField("replication", "master_replid");
      }
      // Push the offset out of the backlog, so that the resync is served from the AOF.
      for (int i = 0; i < 200; i++) {
        client.text("SET", "k" + i, "v".repeat(20_000));
      }
      long end = master.offset();
      try (RespClient replica = RespClient.connect(master.port())) {
        replica.text("REPLCONF", "listening-port", "1234");
        replica.send("PSYNC", id, "11");
        assertThat(replica.nextLine()).startsWith("+CONTINUE");
        await().until(() -> newest(client).get("outcome").equals("from-log"));
        assertThat(newest(client))
            .containsEntry("rule", "in-log")
            .containsEntry("asked-id", id)
            .containsEntry("asked-offset", "10")
            .containsEntry("setting", "repl-backlog-size")
            .containsEntry("state", "under-way");
        replica.send("REPLCONF", "ACK", Long.toString(end));
        await().until(() -> newest(client).get("state").equals("done"));
        assertThat(newest(client)).containsEntry("bytes", Long.toString(end - 10));
      }
      assertThat(master.infoField("replication", "last_resync_result"))
          .startsWith("outcome=from-log,rule=in-log,setting=repl-backlog-size,state=done,bytes=");
      // A replica with an unknown replication ID disconnects before its sync completes.
      try (RespClient replica = RespClient.connect(master.port())) {
        assertThat(replica.text("PSYNC", "f".repeat(40), "11")).startsWith("FULLRESYNC");
      }
      await().until(() -> newest(client).get("state").equals("broken-off"));
      assertThat(newest(client)).containsEntry("rule", "unknown-history");
      assertThat(resyncs(client, "2")).hasSize(2);
      assertThat(resyncs(client, "-1")).hasSize(3);
      assertThat(client.call("MILLRACE", "RESYNCS", "-2"))
          .isEqualTo(new RespError("ERR count should be greater than or equal to -1"));
      assertThat(RespClient.render(client.call("MILLRACE", "HELP"))).contains("RESYNCS [<count>]");
      assertThat(RespClient.render(client.call("COMMAND", "DOCS", "millrace")))
          .contains("millrace|resyncs");
    }
    try (InProcessServer again = InProcessServer.start(directory)) {
      List<Map<String, String>> kept = resyncs(again.client(), "-1");
      assertThat(kept).hasSize(3);
      assertThat(kept.get(0)).containsEntry("state", "broken-off");
      assertThat(kept.get(1))
          .containsEntry("outcome", "from-log")
          .containsEntry("asked-offset", "10")
          .containsEntry("state", "done");
      assertThat(kept.get(2)).containsEntry("rule", "first-sync").containsEntry("state", "done");
    }
  }

  @Test
  void shouldRecordLegacySyncRequests() {
    try (InProcessServer master = InProcessServer.start(other, "--appendonly", "no")) {
      master.client().text("SET", "k", "v");
      try (RawReplica replica = RawReplica.sync(master.port())) {
        await()
            .atMost(Duration.ofSeconds(20))
            .until(() -> newest(master.client()).get("state").equals("done"));
        assertThat(Long.parseLong(newest(master.client()).get("bytes")))
            .isGreaterThanOrEqualTo(replica.rdb().length);
        assertThat(newest(master.client())).containsEntry("log", "[]");
      }
    }
  }
}
