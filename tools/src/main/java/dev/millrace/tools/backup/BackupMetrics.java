package dev.millrace.tools.backup;

import static dev.millrace.engine.protocol.PrometheusText.MetricType.COUNTER;
import static dev.millrace.engine.protocol.PrometheusText.MetricType.GAUGE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.protocol.PrometheusText;
import dev.millrace.engine.protocol.PrometheusText.MetricType;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.store.RequestCounts;
import dev.millrace.tools.store.RequestCounts.Operation;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Serves the Prometheus metrics of a running backup. A scrape sends no request to the bucket.
 *
 * <p>Each scrape has a thread of its own.
 */
final class BackupMetrics implements AutoCloseable {
  private final Labels identity;
  private final Map<String, ShardBackup> backups;
  private final RequestCounts requests;
  private final long startMillis = System.currentTimeMillis();
  private @Nullable HttpServer server;

  /**
   * Creates the metrics. {@code backups} is a concurrent map of the running shard backups, keyed by
   * shard name.
   */
  BackupMetrics(
      String destination,
      String deployment,
      Map<String, ShardBackup> backups,
      RequestCounts requests) {
    identity =
        Labels.of("deployment", deployment, "destination", destination.replaceAll("/+$", ""));
    this.backups = backups;
    this.requests = requests;
  }

  void listen(Address address) throws IOException {
    HttpServer http;
    try {
      http = HttpServer.create(new InetSocketAddress(address.host(), address.port()), 0);
    } catch (IOException e) {
      throw new IOException("cannot serve metrics on " + address + ": " + e.getMessage(), e);
    }
    http.createContext("/metrics", this::reply);
    http.setExecutor(Thread::startVirtualThread);
    http.start();
    server = http;
  }

  @Override
  public void close() {
    if (server != null) {
      server.stop(0);
    }
  }

  /**
   * Renders the metrics. If a shard has stored nothing yet, its lag is the time since this process
   * started. A lag alert therefore also fires if the first snapshot never arrives.
   */
  private String text(long nowMillis) throws IOException {
    Map<Labels, Double> lags = new HashMap<>();
    for (Map.Entry<String, ShardBackup> shard : backups.entrySet()) {
      long seconds = shard.getValue().lagMillis(nowMillis, startMillis) / 1000;
      lags.put(Labels.of("shard", shard.getKey()), (double) seconds);
    }
    List<MetricSnapshot> metrics =
        new ArrayList<>(
            List.of(
                gauge(
                    "active",
                    "1 if this process writes the backup, 0 while it is a standby.",
                    lags.isEmpty() ? 0 : 1),
                metric(
                    GAUGE, "info", "Always 1; the labels name the backup.", Map.of(identity, 1.0)),
                metric(
                    GAUGE, "lag_seconds", "Time since the last moment that can be restored.", lags),
                counter("requests", "Requests to the bucket, retries included.", requests::sent),
                counter(
                    "failed_requests", "Requests to the bucket that failed.", requests::failed)));
    long uploadSeconds = requests.lastUploadMillis() / 1000;
    if (uploadSeconds != 0) {
      metrics.add(
          gauge(
              "last_upload_timestamp_seconds",
              "When an object was last written to the bucket.",
              uploadSeconds));
    }
    return PrometheusText.of(metrics);
  }

  private void reply(HttpExchange exchange) throws IOException {
    try (exchange) {
      int status = 200;
      byte[] body;
      try {
        body = text(System.currentTimeMillis()).getBytes(UTF_8);
      } catch (IOException e) {
        status = 500;
        body = FileErrors.of(e).getBytes(UTF_8);
      }
      exchange.getResponseHeaders().set("Content-Type", PrometheusText.CONTENT_TYPE);
      if (exchange.getRequestMethod().equals("HEAD")) {
        exchange.sendResponseHeaders(status, -1);
      } else {
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
      }
    }
  }

  static MetricSnapshot gauge(String suffix, String help, long value) {
    return metric(GAUGE, suffix, help, Map.of(Labels.EMPTY, (double) value));
  }

  private static MetricSnapshot counter(
      String suffix, String help, ToLongFunction<Operation> count) {
    Map<Labels, Double> series = new HashMap<>();
    for (Operation operation : Operation.values()) {
      series.put(
          Labels.of("operation", operation.name().toLowerCase(Locale.ROOT)),
          (double) count.applyAsLong(operation));
    }
    return metric(COUNTER, suffix, help, series);
  }

  private static MetricSnapshot metric(
      MetricType type, String suffix, String help, Map<Labels, Double> series) {
    return PrometheusText.metric(type, "millrace_backup_" + suffix, help, series);
  }
}
