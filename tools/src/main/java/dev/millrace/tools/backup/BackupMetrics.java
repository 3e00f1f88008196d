package dev.millrace.tools.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.store.RequestCounts;
import dev.millrace.tools.store.RequestCounts.Operation;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Serves the Prometheus metrics of a running backup. A scrape sends no request to the bucket.
 *
 * <p>Each scrape has a thread of its own.
 */
final class BackupMetrics implements AutoCloseable {
  private final String identity;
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
        "{deployment="
            + quoted(deployment)
            + ",destination="
            + quoted(destination.replaceAll("/+$", ""))
            + "}";
    this.backups = backups;
    this.requests = requests;
  }

  private static String quoted(String label) {
    return "\"" + label.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + "\"";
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
    Map<String, Long> lags = new TreeMap<>();
    for (Map.Entry<String, ShardBackup> shard : backups.entrySet()) {
      lags.put(
          "{shard=\"" + shard.getKey() + "\"}",
          shard.getValue().lagMillis(nowMillis, startMillis) / 1000);
    }
    long uploadSeconds = requests.lastUploadMillis() / 1000;
    return family(
            "active",
            "gauge",
            "1 if this process writes the backup, 0 while it is a standby.",
            Map.of("", lags.isEmpty() ? 0L : 1L))
        + family("info", "gauge", "Always 1; the labels name the backup.", Map.of(identity, 1L))
        + family("lag_seconds", "gauge", "Time since the last moment that can be restored.", lags)
        + family(
            "last_upload_timestamp_seconds",
            "gauge",
            "When an object was last written to the bucket.",
            uploadSeconds == 0 ? Map.of() : Map.of("", uploadSeconds))
        + family(
            "requests_total",
            "counter",
            "Requests to the bucket, retries included.",
            byOperation(requests::sent))
        + family(
            "failed_requests_total",
            "counter",
            "Requests to the bucket that failed.",
            byOperation(requests::failed));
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
      exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
      if (exchange.getRequestMethod().equals("HEAD")) {
        exchange.sendResponseHeaders(status, -1);
      } else {
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
      }
    }
  }

  private static Map<String, Long> byOperation(ToLongFunction<Operation> count) {
    Map<String, Long> samples = new TreeMap<>();
    for (Operation operation : Operation.values()) {
      samples.put(
          "{operation=\"" + operation.name().toLowerCase(Locale.ROOT) + "\"}",
          count.applyAsLong(operation));
    }
    return samples;
  }

  private static String family(
      String suffix, String type, String help, Map<String, Long> byLabels) {
    String name = "millrace_backup_" + suffix;
    StringBuilder text =
        new StringBuilder("# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n");
    byLabels.forEach((labels, value) -> text.append(name + labels + " " + value + "\n"));
    return text.toString();
  }
}
