package dev.millrace.engine.web;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers GET on a few paths, of which none changes anything or tells of keys.
 *
 * <p>Threads: a few of its own; {@link #close} any.
 */
final class WebServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WebServer.class);
  private static final int THREADS = 2;
  private static final int WAITING_MAX = 16;
  private static final int OK = 200;
  private static final int BAD_REQUEST = 400;
  private static final int NOT_FOUND = 404;
  private static final int NOT_ALLOWED = 405;
  private static final int UNAVAILABLE = 503;
  private static final String TEXT = "text/plain; charset=utf-8";

  /** A path's content. */
  private interface Content {
    Answer get(String query) throws IOException;
  }

  private record Answer(int status, String type, byte[] body) {
    static Answer text(int status, String type, String text) {
      return new Answer(status, type, text.getBytes(StandardCharsets.UTF_8));
    }
  }

  private final Questions questions;
  private final HttpServer http;
  private final ExecutorService threads =
      Executors.newFixedThreadPool(
          THREADS, Thread.ofPlatform().daemon().name("http-", 0).factory());
  private final Map<String, Content> contents;

  /** Listens. */
  WebServer(String address, int port, Questions questions) throws IOException {
    this.questions = questions;
    byte[] page = page();
    contents =
        Map.of(
            "/",
            _ -> new Answer(OK, "text/html; charset=utf-8", page),
            "/state",
            _ -> state(),
            "/metrics",
            _ ->
                Answer.text(
                    OK,
                    "text/plain; version=0.0.4; charset=utf-8",
                    Metrics.of(questions.info("everything"))),
            "/healthz",
            _ -> Answer.text(OK, TEXT, Json.textOf(questions.ask("PING")) + "\n"),
            "/readyz",
            this::ready);
    InetSocketAddress place = new InetSocketAddress(address, port);
    try {
      http = HttpServer.create(place, WAITING_MAX);
    } catch (IOException e) {
      throw new IOException(
          "cannot listen on http-port " + port + " at " + address + ": " + e.getMessage(), e);
    }
    http.createContext("/", this::answer);
    http.setExecutor(threads);
    http.start();
    LOG.info("Serving metrics and the status page at http://{}:{}/", address, port);
  }

  private static byte[] page() throws IOException {
    try (InputStream page =
        Objects.requireNonNull(WebServer.class.getResourceAsStream("page.html"))) {
      return page.readAllBytes();
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      Answer answer = answerTo(exchange.getRequestMethod(), exchange.getRequestURI());
      exchange.getResponseHeaders().set("Content-Type", answer.type());
      exchange.getResponseHeaders().set("Cache-Control", "no-store");
      exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
      boolean bodyless = exchange.getRequestMethod().equals("HEAD");
      exchange.sendResponseHeaders(answer.status(), bodyless ? -1 : answer.body().length);
      if (!bodyless) {
        exchange.getResponseBody().write(answer.body());
      }
    }
  }

  private Answer answerTo(String method, URI target) {
    if (!method.equals("GET") && !method.equals("HEAD")) {
      return Answer.text(NOT_ALLOWED, TEXT, "Method not allowed: use GET or HEAD\n");
    }
    Content content = contents.get(target.getPath());
    if (content == null) {
      return Answer.text(NOT_FOUND, TEXT, "/ /metrics /healthz /readyz\n");
    }
    try {
      return content.get(Objects.requireNonNullElse(target.getQuery(), ""));
    } catch (IOException e) {
      return Answer.text(UNAVAILABLE, TEXT, e.getMessage() + "\n");
    }
  }

  private Answer ready(String query) throws IOException {
    List<String> parameters = List.of(query.split("&"));
    boolean wantsMaster = parameters.contains("role=master");
    if (!wantsMaster && parameters.stream().anyMatch(each -> each.startsWith("role="))) {
      return Answer.text(BAD_REQUEST, TEXT, "Unknown role: use /readyz or /readyz?role=master\n");
    }
    return questions
        .obstacle(wantsMaster ? Readiness.Purpose.WRITES : Readiness.Purpose.READS)
        .map(reason -> Answer.text(UNAVAILABLE, TEXT, reason + "\n"))
        .orElseGet(() -> Answer.text(OK, TEXT, "ready\n"));
  }

  private Answer state() throws IOException {
    return Answer.text(
        OK,
        "application/json",
        "{\"info\":"
            + Json.of(questions.ask("INFO", "everything"))
            + ",\"log\":"
            + Json.of(questions.ask("MILLRACE", "LOG"))
            + ",\"resyncs\":"
            + Json.of(questions.ask("MILLRACE", "RESYNCS", "8"))
            + "}");
  }

  @Override
  public void close() {
    http.stop(0);
    threads.shutdown();
  }
}
