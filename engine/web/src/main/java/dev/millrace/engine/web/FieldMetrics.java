package dev.millrace.engine.web;

import dev.millrace.engine.protocol.PrometheusText.MetricType;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Exports the single-valued INFO fields as metrics. Each numeric field gets its redis_exporter
 * name, the name {@code millrace_<field>}, or both. New INFO fields are exported automatically.
 */
record FieldMetrics(InfoReply info) implements Metrics.Source {
  private static final Pattern NUMBER = Pattern.compile("-?\\d+(\\.\\d+)?%?");
  private static final Pattern TIME_UNIT =
      Pattern.compile("_(?<!_per_)(microseconds|milliseconds|ms|sec)(?=_|$)");

  /** Duration fields that are exported both in their original unit and in seconds. */
  private static final Set<String> ESTABLISHED_UNITS =
      Set.of(
          "aof_current_rewrite_time_sec",
          "aof_last_rewrite_time_sec",
          "expire_cycle_cpu_milliseconds",
          "last_rollback_milliseconds",
          "rdb_current_bgsave_time_sec",
          "rdb_last_bgsave_time_sec",
          "repl_transfer_microseconds",
          "shutdown_in_milliseconds");

  /** Fields whose abbreviated unit is written out in the metric's name. */
  private static final Map<String, String> WITH_FULL_UNIT =
      Map.of(
          "instantaneous_eventloop_cycles_per_sec",
          "instantaneous_eventloop_cycles_per_second",
          "total_disconnect_time_sec",
          "total_disconnect_time_seconds");

  private static final Set<String> GAUGES_NAMED_TOTAL =
      Set.of("current_save_keys_total", "migrate_cached_sockets", "used_memory_vm_total");

  /** INFO uses -1 for "no limit" in this field, which would trigger alerts on low values. */
  private static final String UNLIMITED_IF_NEGATIVE = "log_retention_seconds";

  /** Enum-valued INFO fields, which are exported with a {@code state} label. */
  private static final List<String> STATES =
      List.of(
          "consensus_role",
          "consensus_state",
          "log_fetch_state",
          "master_failover_state",
          "repl_apply_state",
          "repl_skip_state",
          "voter_state");

  private static final List<String> IDENTITY =
      List.of(
          "role",
          "redis_version",
          "redis_build_id",
          "redis_mode",
          "os",
          "maxmemory_policy",
          "tcp_port",
          "run_id",
          "process_id",
          "master_replid",
          "millrace_version");

  @Override
  public void addTo(Exposition out) {
    info.fields()
        .forEach((field, value) -> {
          if (field.equals(UNLIMITED_IF_NEGATIVE) && value.equals("-1")) {
            number(out, field, Double.POSITIVE_INFINITY);
          } else if (NUMBER.matcher(value).matches()) {
            number(out, field.replace('-', '_'), Double.parseDouble(value.replace("%", "")));
          } else if (field.endsWith("_status") && (value.equals("ok") || value.equals("err"))) {
            number(out, field, value.equals("ok") ? 1 : 0);
          } else if (STATES.contains(field)) {
            out.gauge("millrace_" + field, help(field), Exposition.labels("state", value), 1);
          }
        });
    String[] identity =
        IDENTITY.stream()
            .filter(info::has)
            .flatMap(field -> Stream.of(field, info.text(field)))
            .toArray(String[]::new);
    out.gauge(
        "redis_instance_info", "The server's role and version.", Exposition.labels(identity), 1);
    if (info.has("latest_fork_usec")) {
      out.gauge(
          "redis_latest_fork_seconds",
          "How long the start of the last snapshot paused commands.",
          info.decimal("latest_fork_usec") / 1e6);
    }
  }

  private static void number(Exposition out, String field, double value) {
    String exporterName = ExporterNames.of(field);
    if (exporterName != null) {
      add(out, field, "redis_" + exporterName, value);
    }
    Matcher unit = TIME_UNIT.matcher(field);
    boolean isDuration = unit.find();
    if (isDuration) {
      double perSecond =
          switch (unit.group(1)) {
            case "microseconds" -> 1e6;
            case "sec" -> 1;
            default -> 1e3;
          };
      // Do not scale -1, which means "none" in every unit.
      add(
          out,
          field,
          "millrace_" + unit.replaceFirst("_seconds"),
          value == -1 ? -1 : value / perSecond);
    }
    if (isDuration ? ESTABLISHED_UNITS.contains(field) : !ExporterNames.isOnlyName(field)) {
      add(out, field, "millrace_" + WITH_FULL_UNIT.getOrDefault(field, field), value);
    }
  }

  private static void add(Exposition out, String field, String name, double value) {
    MetricType type = MetricType.GAUGE;
    if (name.endsWith("_total")) {
      type = GAUGES_NAMED_TOTAL.contains(field) ? MetricType.UNTYPED : MetricType.COUNTER;
    } else if (name.endsWith("_count") || name.endsWith("_sum")) {
      type = MetricType.UNTYPED;
    }
    out.add(type, name, help(field), Labels.EMPTY, value);
  }

  private static String help(String field) {
    return "From " + field + " of INFO" + (field.endsWith("_status") ? ": 1 ok, 0 failed." : ".");
  }
}
