package dev.millrace.tools.check;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.server.ServerTables;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts a server's keys by type, with SCAN and TYPE at a bounded rate. Neither counts as an access
 * for eviction.
 */
final class TypeScan {
  static final int KEYS_PER_SECOND = 10_000;
  static final String SKIPPING = SkippedData.DIRECTIVE + " yes leaves them out";

  private static final int STEP = 100;

  /**
   * How many keys to read.
   *
   * @param keysOfLargest those of the largest server that is checked, for which one option must do
   */
  record Limit(long keysMax, long keysOfLargest) {}

  private final Instance server;
  private final Limit limit;
  private final Map<String, Long> types = new TreeMap<>();
  private long seen;

  private enum End {
    COMPLETE,
    AT_LIMIT,
    REFUSED
  }

  TypeScan(Instance server, Limit limit) {
    this.server = server;
    this.limit = limit;
  }

  /**
   * Whether a server may have a type that Millrace lacks. Redis 8 has vector sets and arrays, and
   * Valkey's Bloom filters are not those of RedisBloom.
   *
   * @param modules the loaded modules, or null if they are not known
   */
  static boolean mayFindUnsupported(
      InfoText info, @Nullable List<String> modules, ServerTables millrace) {
    String valkey = info.text("valkey_version");
    boolean hasKnownCore =
        valkey.isEmpty()
            ? info.text("redis_version").matches("[2-7]\\..*")
            : valkey.matches("([78]|9\\.[01])\\..*");
    return !hasKnownCore
        || modules == null
        || !modules.stream()
            .allMatch(
                name -> valkey.isEmpty() ? millrace.hasModule(name) : name.matches("lua|json"));
  }

  void report(ServerTables millrace, InfoText info, @Nullable List<String> modules)
      throws IOException, InterruptedException {
    Report report = server.report();
    if (info.names().isEmpty()) {
      report.add(Section.NOT_CHECKED, "types", "INFO does not list the databases");
      return;
    }
    Map<String, Long> databases = server.keys();
    long keys = databases.values().stream().mapToLong(Long::longValue).sum();
    report.figure("keys", keys);
    long startNanos = System.nanoTime();
    boolean isSample = scanAll(databases) == End.AT_LIMIT;
    if (isSample && mayFindUnsupported(info, modules, millrace)) {
      reportGap(keys, Duration.ofNanos(System.nanoTime() - startNanos));
    } else if (isSample) {
      report.add(
          Section.SUPPORTED,
          "types",
          "all that this version and its modules can hold; %d of %d keys were read"
              .formatted(seen, keys));
    }
    types.remove("none");
    Map<String, Long> lacking = new TreeMap<>(types);
    lacking.keySet().removeIf(millrace::hasType);
    types.keySet().removeAll(lacking.keySet());
    report.count(Section.UNSUPPORTED, "types", "keys (" + SKIPPING + ")", lacking);
    report.count(Section.SUPPORTED, "types", "keys", types);
  }

  private void reportGap(long keys, Duration elapsed) {
    // SCAN may repeat keys, and clients may add some.
    long enough = Math.ceilDiv(Math.max(keys, limit.keysOfLargest) * 11, 10 * 1000L) * 1000;
    // A short sample shows mostly how long this JVM needs to warm up.
    double keysPerSecond =
        seen < KEYS_PER_SECOND ? KEYS_PER_SECOND : seen * 1e3 / elapsed.toMillis();
    Duration needed = Duration.ofSeconds((long) Math.ceil(keys / keysPerSecond));
    server
        .report()
        .add(
            Section.NOT_CHECKED,
            "types",
            "only %d of %d keys were read, and the others may have a type that Millrace lacks: --keys %d reads them all, in about %s"
                .formatted(seen, keys, enough, Sizing.text(needed)));
  }

  /** The smallest database comes first, and leaves the rest of its share to the others. */
  private End scanAll(Map<String, Long> databases) throws IOException, InterruptedException {
    List<String> order =
        databases.keySet().stream().sorted(Comparator.comparing(databases::get)).toList();
    End all = End.COMPLETE;
    for (int i = 0; i < order.size() && all != End.REFUSED; i++) {
      try {
        if (!order.equals(List.of("0"))) {
          server.session().configure("SELECT", order.get(i));
        }
      } catch (ErrorReply e) {
        return refused("SELECT", new Reply.Failure(e.text()));
      }
      End end = scan(seen + (limit.keysMax - seen) / (order.size() - i));
      all = end == End.COMPLETE ? all : end;
    }
    return all;
  }

  private End scan(long until) throws IOException, InterruptedException {
    String cursor = "0";
    while (seen < until) {
      Reply reply = server.connection().request("SCAN", cursor, "COUNT", Integer.toString(STEP));
      if (!(reply instanceof Reply.Items(List<Reply> parts)
          && parts.size() == 2
          && parts.getFirst() instanceof Reply.Text(String next)
          && parts.getLast() instanceof Reply.Items(List<Reply> keys))) {
        return refused("SCAN", reply);
      }
      Reply failure = countTypes(keys);
      if (failure != null) {
        return refused("TYPE", failure);
      }
      Thread.sleep(Math.ceilDiv(1000L * Math.max(STEP, keys.size()), KEYS_PER_SECOND));
      if (next.equals("0")) {
        return End.COMPLETE;
      }
      cursor = next;
    }
    return End.AT_LIMIT;
  }

  /** Returns a reply that is not a type, if there is one. */
  private @Nullable Reply countTypes(List<Reply> keys) throws IOException {
    RespConnection connection = server.connection();
    for (Reply key : keys) {
      connection
          .requests()
          .command(StandardCharsets.ISO_8859_1, List.of("TYPE", ((Reply.Text) key).text()));
    }
    connection.flush();
    Reply failure = null;
    for (int i = 0; i < keys.size(); i++) {
      Reply reply = connection.next();
      if (reply instanceof Reply.Status type) {
        types.merge(type.text(), 1L, Long::sum);
      } else {
        failure = reply;
      }
    }
    seen += keys.size();
    return failure;
  }

  private End refused(String command, Reply reply) {
    server.refused("types", command, reply);
    return End.REFUSED;
  }
}
