package dev.millrace.engine.web;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * INFO as Prometheus reads it. What Redis tells, too, has the names that dashboards know from
 * {@code redis_exporter}; every other number is called as its field is, after {@code millrace_}.
 */
final class Metrics {
  /** What that exporter calls other than {@code redis_} and the field's name. */
  private static final Map<String, String> KNOWN =
      Map.ofEntries(
          Map.entry("maxclients", "max_clients"),
          Map.entry("used_memory", "memory_used_bytes"),
          Map.entry("used_memory_rss", "memory_used_rss_bytes"),
          Map.entry("used_memory_peak", "memory_used_peak_bytes"),
          Map.entry("used_memory_lua", "memory_used_lua_bytes"),
          Map.entry("maxmemory", "memory_max_bytes"),
          Map.entry("mem_fragmentation_ratio", "mem_fragmentation_ratio"),
          Map.entry("total_connections_received", "connections_received_total"),
          Map.entry("total_commands_processed", "commands_processed_total"),
          Map.entry("rejected_connections", "rejected_connections_total"),
          Map.entry("total_net_input_bytes", "net_input_bytes_total"),
          Map.entry("total_net_output_bytes", "net_output_bytes_total"),
          Map.entry("total_error_replies", "total_error_replies"),
          Map.entry("expired_keys", "expired_keys_total"),
          Map.entry("evicted_keys", "evicted_keys_total"),
          Map.entry("keyspace_hits", "keyspace_hits_total"),
          Map.entry("keyspace_misses", "keyspace_misses_total"),
          Map.entry("sync_full", "replica_resyncs_full"),
          Map.entry("sync_partial_ok", "replica_partial_resync_accepted"),
          Map.entry("sync_partial_err", "replica_partial_resync_denied"),
          Map.entry("used_cpu_sys", "cpu_sys_seconds_total"),
          Map.entry("used_cpu_user", "cpu_user_seconds_total"),
          Map.entry("rdb_changes_since_last_save", "rdb_changes_since_last_save"),
          Map.entry("rdb_last_save_time", "rdb_last_save_timestamp_seconds"),
          Map.entry("repl_backlog_size", "replication_backlog_bytes"));

  /** Called as their fields are. */
  private static final List<String> SAME =
      List.of(
          "uptime_in_seconds",
          "connected_clients",
          "blocked_clients",
          "connected_slaves",
          "master_repl_offset",
          "slave_repl_offset",
          "instantaneous_ops_per_sec",
          "pubsub_channels",
          "pubsub_patterns",
          "slowlog_length",
          "latest_fork_usec",
          "aof_enabled",
          "cluster_enabled");

  private static final Pattern NUMBER = Pattern.compile("-?\\d+(\\.\\d+)?%?");

  /** By name, for a name's samples stand together under its type. */
  private final Map<String, List<String>> samples = new TreeMap<>();

  private Metrics() {}

  /** All numbers of an INFO of everything. */
  static String of(String info) {
    Metrics metrics = new Metrics();
    metrics.add("redis_up", "", "1");
    for (String line : info.split("\r\n", -1)) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        metrics.field(line.substring(0, colon), line.substring(colon + 1));
      }
    }
    return metrics.text();
  }

  private void field(String field, String value) {
    if (value.contains("=")) {
      several(field, value);
    } else if (NUMBER.matcher(value).matches()) {
      String plain = value.replace("%", "");
      if (KNOWN.containsKey(field)) {
        add("redis_" + KNOWN.get(field), "", plain);
      } else {
        add((SAME.contains(field) ? "redis_" : "millrace_") + field, "", plain);
      }
    } else if (field.equals("role")) {
      add("redis_instance_info", "role=\"" + value + "\"", "1");
    } else if (field.equals("master_link_status")) {
      add("redis_master_link_up", "", value.equals("up") ? "1" : "0");
    }
  }

  /** One that has fields of its own: a database, a command, a replica. */
  private void several(String field, String value) {
    Map<String, String> parts = new TreeMap<>();
    for (String part : value.split(",", -1)) {
      int equals = part.indexOf('=');
      if (equals > 0) {
        parts.put(part.substring(0, equals), part.substring(equals + 1));
      }
    }
    if (field.matches("db\\d+")) {
      String label = "db=\"" + field + "\"";
      add("redis_db_keys", label, parts.getOrDefault("keys", "0"));
      add("redis_db_keys_expiring", label, parts.getOrDefault("expires", "0"));
    } else if (field.startsWith("cmdstat_")) {
      String label = "cmd=\"" + field.substring("cmdstat_".length()) + "\"";
      double seconds = Double.parseDouble(parts.getOrDefault("usec", "0")) / 1e6;
      add("redis_commands_total", label, parts.getOrDefault("calls", "0"));
      add(
          "redis_commands_duration_seconds_total",
          label,
          String.format(Locale.ROOT, "%.6f", seconds));
    } else if (field.matches("slave\\d+")) {
      String label =
          "slave_ip=\"%s\",slave_port=\"%s\",slave_state=\"%s\",source=\"%s\""
              .formatted(
                  escapedIp(parts), parts.get("port"), parts.get("state"), parts.get("source"));
      add("redis_connected_slave_offset_bytes", label, parts.getOrDefault("offset", "0"));
      add("redis_connected_slave_lag_seconds", label, parts.getOrDefault("lag", "0"));
    } else if (field.matches("absent_replica\\d+")) {
      absentReplica(parts);
    } else if (field.matches("change_stream_group\\d+")) {
      String label = "group=\"" + parts.getOrDefault("name", "").replaceAll("[\\\\\"]", "_") + "\"";
      add("millrace_change_stream_behind_bytes", label, parts.getOrDefault("behind_bytes", "0"));
      add("millrace_change_stream_pending", label, parts.getOrDefault("pending", "0"));
    }
  }

  private void absentReplica(Map<String, String> parts) {
    String name = "millrace_absent_replica_";
    String label =
        "slave_ip=\"%s\",slave_port=\"%s\"".formatted(escapedIp(parts), parts.get("port"));
    for (String number : List.of("absent_seconds", "missed_bytes", "left_bytes")) {
      add(name + number, label, parts.getOrDefault(number, "0"));
    }
    // Not INFO's -1, which an alert on too little time would take for the least.
    String seconds = parts.getOrDefault("left_seconds", "0");
    add(name + "left_seconds", label, seconds.equals("-1") ? "+Inf" : seconds);
    add(name + "resumable", label, "lost".equals(parts.get("state")) ? "0" : "1");
  }

  /** A replica announces any text as its address. */
  private static String escapedIp(Map<String, String> parts) {
    return parts.getOrDefault("ip", "").replace("\\", "\\\\").replace("\"", "\\\"");
  }

  private void add(String name, String labels, String value) {
    String braces = labels.isEmpty() ? "" : "{" + labels + "}";
    samples.computeIfAbsent(name, each -> new ArrayList<>()).add(name + braces + " " + value);
  }

  private String text() {
    StringBuilder text = new StringBuilder();
    samples.forEach((name, lines) -> {
      text.append("# TYPE ").append(name);
      text.append(name.endsWith("_total") ? " counter\n" : " gauge\n");
      lines.forEach(line -> text.append(line).append('\n'));
    });
    return text.toString();
  }
}
