package dev.millrace.engine.web;

import static dev.millrace.engine.web.Exposition.labels;

import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Map;

/**
 * Exports configured limits and per-database key counts as metrics.
 *
 * @param config the reply to {@link #COMMAND}
 */
record ConfigMetrics(InfoReply info, Reply config) implements Metrics.Source {
  static final List<String> COMMAND =
      List.of(
          "CONFIG",
          "GET",
          "io-threads",
          "maxclients",
          "maxmemory",
          "repl-backlog-size",
          "client-output-buffer-limit",
          "databases");

  /**
   * The first 16 databases are exported even if they are empty, so that a dashboard shows 0 instead
   * of a gap.
   */
  private static final int EMPTY_DATABASES_MAX = 16;

  @Override
  public void addTo(Exposition out) {
    config
        .entries()
        .forEach((directive, value) -> {
          switch (directive) {
            case "databases" -> databases(out, value.number());
            case "client-output-buffer-limit" -> bufferLimits(out, value.text().split(" "));
            default ->
                out.gauge(
                    "redis_config_" + directive.replace('-', '_'),
                    "The directive " + directive + ".",
                    value.decimal());
          }
        });
  }

  private void databases(Exposition out, long configured) {
    Map<String, InfoReply> databases = info.named("db");
    for (int i = 0; i < Math.min(configured, EMPTY_DATABASES_MAX); i++) {
      databases.putIfAbsent(
          Integer.toString(i), new InfoReply(Map.of("keys", "0", "expires", "0")));
    }
    databases.forEach((number, database) -> {
      Labels labels = labels("db", "db" + number);
      out.gauge("redis_db_keys", "Keys in the database.", labels, database.decimal("keys"));
      out.gauge(
          "redis_db_keys_expiring", "Keys with an expiry.", labels, database.decimal("expires"));
      if (database.has("avg_ttl")) {
        out.gauge(
            "redis_db_avg_ttl_seconds",
            "Estimated average time to live.",
            labels,
            database.decimal("avg_ttl") / 1e3);
      }
    });
  }

  /** Each client class has four tokens: its name, hard limit, soft limit and seconds. */
  private static void bufferLimits(Exposition out, String[] tokens) {
    String name = "redis_config_client_output_buffer_limit_";
    String help = "From the directive client-output-buffer-limit.";
    for (int i = 0; i + 3 < tokens.length; i += 4) {
      Labels hard = labels("class", tokens[i], "limit", "hard");
      Labels soft = labels("class", tokens[i], "limit", "soft");
      out.gauge(name + "bytes", help, hard, Double.parseDouble(tokens[i + 1]));
      out.gauge(name + "bytes", help, soft, Double.parseDouble(tokens[i + 2]));
      out.gauge(name + "overcome_seconds", help, soft, Double.parseDouble(tokens[i + 3]));
    }
  }
}
