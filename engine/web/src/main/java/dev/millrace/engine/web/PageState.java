package dev.millrace.engine.web;

import dev.millrace.engine.config.ByteText;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The content of {@code /state}: the fields that the status page shows, and no others.
 *
 * @param log the reply to MILLRACE LOG
 * @param resyncs the reply to MILLRACE RESYNCS
 * @param events the reply to SENTINEL EVENTS
 * @param changes the reply to MILLRACE CONSENSUS CHANGES
 */
record PageState(Facts facts, Reply log, Reply resyncs, Reply events, Reply changes) {
  private static final int ROWS_MAX = 100;
  private static final int COMMANDS_MAX = 10;
  private static final String SERVER_FIELDS =
      "role tcp_port uptime_in_seconds master_host master_port master_link_status"
          + " instantaneous_ops_per_sec connected_clients used_memory aof_enabled"
          + " log_plain_bytes log_stored_bytes log_oldest_restorable_time"
          + " log_first_byte_age_seconds log_retention_seconds"
          + " log_covers_replicas log_fetch_bytes log_fetch_state"
          + " repl_skip_state repl_skip_left_bytes repl_skip_left_seconds repl_skip_reason"
          + " master_sync_read_bytes"
          + " master_data_age_ms master_data_stale master_catch_up_seconds"
          + " consensus_state consensus_epoch consensus_members consensus_nodes"
          + " consensus_tolerated_node_failures consensus_tolerated_voter_failures"
          + " voter_state voter_count voter_raft_term voter_lag_entries";

  Response response(History history, Verdict verdict) {
    InfoReply info = facts.info();
    Map<String, Object> state = new LinkedHashMap<>();
    state.put("server", select(info::text, SERVER_FIELDS));
    state.put(
        "verdict", verdict.entries(facts).stream().limit(ROWS_MAX).map(PageState::row).toList());
    if (!log.entries().isEmpty()) {
      addData(state);
      state.put("history", history.points());
    }
    if (info.has("consensus_state")) {
      state.put("nodes", rows(info.numbered("consensus_node"), "address state zone"));
      state.put("voters", rows(info.numbered("consensus_voter"), "address state"));
      state.put(
          "changes",
          changes.items().stream()
              .map(each -> List.of(each.get("time-ms").text(), each.get("text").text()))
              .toList());
    }
    if (info.has("sentinel_masters")) {
      state.put("masters", facts.masters().stream().limit(ROWS_MAX).map(PageState::row).toList());
      state.put(
          "events",
          events.items().stream()
              .map(each ->
                  List.of(
                      each.get("time-ms").text(),
                      each.get("type").text(),
                      ByteText.readable(each.get("text").text())))
              .toList());
    }
    return Response.json(state);
  }

  private static Map<String, String> row(Verdict.Entry entry) {
    Finding finding = entry.finding();
    return Map.of(
        "severity", entry.severity().label(),
        "subject", finding.subject(),
        "text", finding.text(),
        "remedy", finding.condition().remedy,
        "alert", finding.condition().alert());
  }

  private static Map<String, Object> row(MonitoredMaster monitored) {
    Map<String, Object> row =
        new LinkedHashMap<>(
            select(
                field -> monitored.master().get(field).text(),
                "name ip port flags quorum failover-state"));
    row.put(
        "replicas",
        replyRows(
            monitored.candidates(),
            "ip port flags role-reported master-link-status slave-priority slave-repl-offset promotable obstacle"));
    row.put("sentinels", replyRows(monitored.peers(), "ip port flags"));
    return row;
  }

  private static Map<String, String> row(ConnectedReplica replica) {
    Map<String, String> row =
        select(
            replica.line()::text,
            "ip port state offset lag source lag_bytes lag_seconds left_bytes left_seconds catch_up_seconds plain_bytes sent_bytes");
    row.put("condition", replica.state());
    return row;
  }

  private void addData(Map<String, Object> state) {
    InfoReply info = facts.info();
    state.put("keys", info.numbered("db").stream().mapToLong(db -> db.number("keys")).sum());
    state.put("log", log.numbers());
    state.put("replicas", facts.replicas().stream().limit(ROWS_MAX).map(PageState::row).toList());
    state.put(
        "absent",
        rows(
            info.numbered("absent_replica"),
            "ip port state offset absent_seconds missed_bytes left_bytes left_seconds setting"));
    state.put("groups", rows(info.groups(), "name last"));
    state.put(
        "resyncs",
        replyRows(
            resyncs, "time-ms replica outcome rule setting bytes skipped-bytes microseconds"));
    state.put("commands", busiestCommands());
  }

  private List<Map<String, String>> busiestCommands() {
    InfoReply info = facts.info();
    Map<String, InfoReply> percentiles = info.named("latency_percentiles_usec_");
    Comparator<InfoReply> byCalls = Comparator.comparingLong(command -> command.number("calls"));
    return info.named("cmdstat_").entrySet().stream()
        .sorted(Map.Entry.comparingByValue(byCalls.reversed()))
        .limit(COMMANDS_MAX)
        .map(command -> {
          Map<String, String> row = select(command.getValue()::text, "calls usec_per_call");
          row.put("name", command.getKey());
          InfoReply measured = percentiles.get(command.getKey());
          if (measured != null) {
            row.putAll(select(measured::text, "p50 p99 p99.9"));
          }
          return row;
        })
        .toList();
  }

  private static List<Map<String, String>> rows(List<InfoReply> rows, String fields) {
    return rows.stream().limit(ROWS_MAX).map(row -> select(row::text, fields)).toList();
  }

  private static List<Map<String, String>> replyRows(Reply rows, String fields) {
    return rows.items().stream()
        .limit(ROWS_MAX)
        .map(row -> select(field -> row.get(field).text(), fields))
        .toList();
  }

  private static Map<String, String> select(Function<String, String> source, String fields) {
    Map<String, String> selected = new LinkedHashMap<>();
    for (String field : fields.split(" ")) {
      String value = source.apply(field);
      if (!value.isEmpty()) {
        selected.put(field, DisplayName.of(value));
      }
    }
    return selected;
  }
}
