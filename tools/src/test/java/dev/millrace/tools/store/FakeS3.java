package dev.millrace.tools.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.millrace.tools.store.ObjectStore.Condition;
import dev.millrace.tools.store.ObjectStore.Content;
import dev.millrace.tools.store.ObjectStore.Entry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A fake S3 server on loopback that serves an {@link ObjectStore} as the bucket {@code backups}. It
 * does not check signatures, and returns listings in small pages.
 */
public final class FakeS3 implements AutoCloseable {
  /** A dummy access key ID. */
  public static final String KEY_ID = "made-up-id";

  /** The dummy secret access key. */
  public static final String SECRET = "made-up-secret";

  private static final int PAGE_ENTRIES = 20;

  record Request(String method, URI uri, Headers headers, String bodyStart) {
    String header(String name) {
      return Objects.requireNonNullElse(headers.getFirst(name), "");
    }
  }

  record Reply(int status, Map<String, String> headers, String body) {
    static Reply error(int status, String code, String message) {
      return new Reply(
          status,
          Map.of(),
          "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>");
    }
  }

  private final ObjectStore store;
  private final HttpServer server;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Path credentials = Files.createTempFile("credentials", "");
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private volatile Function<Request, @Nullable Reply> script = _ -> null;

  /**
   * Empty by default. Set it to a quotation mark to simulate a store that accepts only unquoted
   * ETags. The server adds it to both ends of each {@code If-Match} value, so an ETag that is
   * already quoted fails to match.
   */
  private volatile String quote = "";

  private volatile String storageClass = "STANDARD";

  /** Starts on a free port. */
  public FakeS3(ObjectStore store) throws IOException {
    this(store, HttpServer.create());
  }

  FakeS3(ObjectStore store, HttpServer server) throws IOException {
    this.store = store;
    this.server = server;
    Files.writeString(
        credentials,
        "[default]\naws_access_key_id=" + KEY_ID + "\naws_secret_access_key=" + SECRET + "\n");
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  /** The command-line options that point a tool at this server, overriding the environment. */
  public List<String> options() {
    return List.of("--endpoint", url(), "--credentials-file", credentials.toString());
  }

  int port() {
    return server.getAddress().getPort();
  }

  String url() {
    return "http://127.0.0.1:" + port();
  }

  List<Request> requests() {
    return requests;
  }

  /** Makes listings report this storage class for every object. */
  public void listAs(String name) {
    storageClass = name;
  }

  void requireUnquotedETags() {
    quote = "\"";
  }

  /**
   * Sets a function that can override the reply to each request. If the function returns null, the
   * server handles the request normally.
   */
  void script(Function<Request, @Nullable Reply> replies) {
    script = replies;
  }

  @Override
  public void close() throws IOException {
    server.stop(0);
    threads.shutdownNow();
    Files.delete(credentials);
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      Request request =
          new Request(
              exchange.getRequestMethod(),
              exchange.getRequestURI(),
              exchange.getRequestHeaders(),
              new String(body, 0, Math.min(body.length, 1000), UTF_8));
      requests.add(request);
      Reply scripted = script.apply(request);
      if (scripted != null) {
        send(exchange, scripted);
        return;
      }
      try {
        serve(request, body, exchange);
      } catch (StoreException failure) {
        send(
            exchange,
            switch (failure.kind()) {
              case MISSING -> Reply.error(404, "NoSuchKey", "");
              case CONDITION_FAILED -> Reply.error(412, "PreconditionFailed", "");
              case UNAVAILABLE -> Reply.error(503, "ServiceUnavailable", "");
              case PERMANENT -> Reply.error(403, "AccessDenied", "");
            });
      }
    }
  }

  private void serve(Request request, byte[] body, HttpExchange exchange) throws IOException {
    String[] path = request.uri().getPath().split("/", 3);
    if (!path[1].equals("backups")) {
      send(exchange, Reply.error(404, "NoSuchBucket", ""));
    } else if (path.length == 2) {
      send(exchange, list(request.uri().getRawQuery()));
    } else if (request.method().equals("PUT")) {
      Condition condition =
          !request.header("If-None-Match").isEmpty()
              ? Condition.ABSENT
              : request.header("If-Match").isEmpty()
                  ? Condition.NONE
                  : new Condition.Version(quote + request.header("If-Match") + quote);
      send(exchange, new Reply(200, Map.of("ETag", store.put(path[2], body, condition)), ""));
    } else if (request.method().equals("DELETE")) {
      store.delete(path[2]);
      send(exchange, new Reply(204, Map.of(), ""));
    } else if (request.header("Range").isEmpty()) {
      Content content = store.get(path[2]);
      send(
          exchange,
          200,
          Map.of("ETag", content.version()),
          request.method().equals("HEAD") ? new byte[0] : content.bytes());
    } else {
      String[] range = request.header("Range").split("[=-]", -1);
      long first = Long.parseLong(range[1]);
      Content content = store.get(path[2], first, (int) (Long.parseLong(range[2]) - first + 1));
      String served = "bytes " + first + "-" + (first + content.bytes().length - 1) + "/*";
      if (content.bytes().length == 0) {
        send(exchange, Reply.error(416, "InvalidRange", ""));
      } else {
        send(
            exchange,
            206,
            Map.of("ETag", content.version(), "Content-Range", served),
            content.bytes());
      }
    }
  }

  private Reply list(String query) throws StoreException {
    Map<String, String> arguments = new HashMap<>();
    for (String argument : query.split("&", -1)) {
      String[] pair = argument.split("=", 2);
      arguments.put(pair[0], pair.length == 1 ? "" : URLDecoder.decode(pair[1], UTF_8));
    }
    List<Entry> rest =
        store.list(arguments.getOrDefault("prefix", "")).stream()
            .filter(entry ->
                entry.name().compareTo(arguments.getOrDefault("continuation-token", "")) >= 0)
            .toList();
    StringBuilder xml =
        new StringBuilder(
            "<ListBucketResult><IsTruncated>" + (rest.size() > PAGE_ENTRIES) + "</IsTruncated>");
    if (rest.size() > PAGE_ENTRIES) {
      xml.append(
          "<NextContinuationToken>" + rest.get(PAGE_ENTRIES).name() + "</NextContinuationToken>");
    }
    for (Entry entry : rest.subList(0, Math.min(rest.size(), PAGE_ENTRIES))) {
      xml.append(
          "<Contents><Key>%s</Key><Size>%d</Size><LastModified>%s</LastModified><StorageClass>%s</StorageClass></Contents>"
              .formatted(entry.name(), entry.sizeBytes(), entry.modified(), storageClass));
    }
    return new Reply(200, Map.of(), xml + "</ListBucketResult>");
  }

  private static void send(HttpExchange exchange, Reply reply) throws IOException {
    send(exchange, reply.status(), reply.headers(), reply.body().getBytes(UTF_8));
  }

  private static void send(
      HttpExchange exchange, int status, Map<String, String> headers, byte[] body)
      throws IOException {
    headers.forEach(exchange.getResponseHeaders()::set);
    exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    exchange.getResponseBody().write(body);
  }
}
