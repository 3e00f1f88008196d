package dev.millrace.engine.web;

import static io.netty.handler.codec.http.HttpResponseStatus.BAD_REQUEST;
import static io.netty.handler.codec.http.HttpResponseStatus.INTERNAL_SERVER_ERROR;
import static io.netty.handler.codec.http.HttpResponseStatus.METHOD_NOT_ALLOWED;
import static io.netty.handler.codec.http.HttpResponseStatus.NOT_FOUND;
import static io.netty.handler.codec.http.HttpResponseStatus.OK;
import static io.netty.handler.codec.http.HttpResponseStatus.SERVICE_UNAVAILABLE;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.web.Readiness.Purpose;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes each HTTP path to its handler. All paths are read-only, and only {@code /prefixes} shows
 * key names.
 *
 * <p>Owned by: http thread.
 */
final class Routes {
  private static final Logger LOG = LoggerFactory.getLogger(Routes.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Maps the {@code role} query parameter of {@code /readyz} to the readiness check to run. */
  private static final Map<Set<String>, Purpose> PURPOSES =
      Map.of(
          Set.of(),
          Purpose.READS,
          Set.of("master"),
          Purpose.WRITES,
          Set.of("member"),
          Purpose.MEMBERSHIP);

  private final Access access;
  private final WriteRoutes writes;
  private final Executor httpThread;
  private final Response page;
  private final History history = new History();
  private final Verdict verdict = new Verdict();
  private final SharedQuery<String> ping;
  private final Map<Purpose, SharedQuery<Optional<String>>> readiness =
      new EnumMap<>(Purpose.class);
  private final SharedQuery<Metrics> metrics;
  private final SharedQuery<PageState> state;
  private final SharedQuery<Reply> days;
  private final SharedQuery<Facts> activity;

  Routes(PluginContext server, Access access, WriteRoutes writes, Executor httpThread)
      throws IOException {
    this.writes = writes;
    this.access = access;
    this.httpThread = httpThread;
    try (InputStream html = Objects.requireNonNull(Routes.class.getResourceAsStream("page.html"))) {
      page = Response.ok("text/html; charset=utf-8", html.readAllBytes());
    }
    Inspector inspector = new Inspector(server);
    Executor executor = server.executor();
    ping = new SharedQuery<>(executor, inspector::ping, TIMEOUT);
    for (Purpose purpose : Purpose.values()) {
      readiness.put(
          purpose, new SharedQuery<>(executor, () -> inspector.unreadyReason(purpose), TIMEOUT));
    }
    metrics = new SharedQuery<>(executor, inspector::metrics, TIMEOUT);
    state = new SharedQuery<>(executor, inspector::pageState, TIMEOUT);
    days = new SharedQuery<>(executor, inspector::daysOfWrites, TIMEOUT);
    activity = new SharedQuery<>(executor, inspector::activity, TIMEOUT);
  }

  /** Adds a point to the charts, and keeps the verdict up to date. */
  void sample() {
    var _ = activity.get().thenAcceptAsync(this::record, httpThread);
  }

  private void record(Facts facts) {
    history.add(facts.info());
    verdict.sample(facts);
  }

  CompletableFuture<Response> respond(HttpRequest request) {
    // OPTIONS is the default method of HAProxy's health checks.
    if (!List.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS).contains(request.method())) {
      return completedFuture(Response.line(METHOD_NOT_ALLOWED, "Use GET or HEAD"));
    }
    String path;
    Map<String, List<String>> parameters;
    try {
      QueryStringDecoder target = new QueryStringDecoder(URI.create(request.uri()));
      path = target.path();
      parameters = target.parameters();
    } catch (IllegalArgumentException e) {
      return completedFuture(Response.line(BAD_REQUEST, "Malformed URL"));
    }
    return switch (path) {
      case "/healthz" -> render(ping, pong -> Response.line(OK, pong));
      case "/readyz" -> ready(parameters.getOrDefault("role", List.of()));
      case "/metrics" -> guarded(request, () -> render(metrics, Metrics::response));
      case "/state" -> guarded(request, () -> render(state, now -> now.response(history, verdict)));
      case "/days" -> guarded(request, () -> render(days, all -> Response.json(all.numbers())));
      case "/writes" -> guarded(request, writes::rate).exceptionally(Routes::failure);
      case "/prefixes" ->
          guarded(request, () -> writes.prefixes(parameters)).exceptionally(Routes::failure);
      case "/" -> guarded(request, () -> completedFuture(page));
      default ->
          completedFuture(Response.line(NOT_FOUND, "Try /, /metrics, /healthz, /readyz or /state"));
    };
  }

  private CompletableFuture<Response> guarded(
      HttpRequest request, Supplier<CompletableFuture<Response>> content) {
    return access
        .refusal(request.headers())
        .map(CompletableFuture::completedFuture)
        .orElseGet(content);
  }

  private CompletableFuture<Response> ready(List<String> roles) {
    Purpose purpose = PURPOSES.get(Set.copyOf(roles));
    if (purpose == null) {
      return completedFuture(
          Response.line(
              BAD_REQUEST,
              "Unknown role: use /readyz, /readyz?role=master or /readyz?role=member"));
    }
    return render(
        Objects.requireNonNull(readiness.get(purpose)),
        unreadyReason ->
            unreadyReason
                .map(reason -> Response.line(SERVICE_UNAVAILABLE, reason))
                .orElseGet(() -> Response.line(OK, "ready")));
  }

  private <T> CompletableFuture<Response> render(
      SharedQuery<T> query, Function<T, Response> format) {
    return query.get().thenApplyAsync(format, httpThread).exceptionally(Routes::failure);
  }

  private static Response failure(Throwable wrapped) {
    if (wrapped instanceof TimeoutException || wrapped.getCause() instanceof TimeoutException) {
      return Response.line(
          SERVICE_UNAVAILABLE,
          "The server has not responded for " + TIMEOUT.toSeconds() + " seconds");
    }
    LOG.warn("Cannot respond to an HTTP request", wrapped);
    return Response.line(INTERNAL_SERVER_ERROR, "Internal error: see the server log");
  }
}
