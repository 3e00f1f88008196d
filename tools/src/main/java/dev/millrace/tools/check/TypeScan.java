package dev.millrace.tools.check;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.server.ServerTables;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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

  private final Instance server;
  private final RespConnection connection;
  private final long keysMax;
  private final Map<String, Long> types = new TreeMap<>();
  private long seen;

  private enum End {
    COMPLETE,
    AT_LIMIT,
    REFUSED
  }

  TypeScan(Instance server, long keysMax) {
    this.server = server;
    this.connection = server.connection();
    this.keysMax = keysMax;
  }

  void report(ServerTables millrace, boolean hasInfo) throws IOException, InterruptedException {
    Report report = server.report();
    if (!hasInfo) {
      report.add(Section.NOT_CHECKED, "types", "INFO does not list the databases");
      return;
    }
    Map<String, Long> databases = server.keys();
    long keys = databases.values().stream().mapToLong(Long::longValue).sum();
    report.figure("keys", keys);
    if (scanAll(databases) == End.AT_LIMIT) {
      report.add(
          Section.NOT_CHECKED,
          "types",
          "only %d of %d keys were read: raise --keys, or check an RDB file".formatted(seen, keys));
    }
    types.remove("none");
    Map<String, Long> lacking = new TreeMap<>(types);
    lacking.keySet().removeIf(millrace::hasType);
    types.keySet().removeAll(lacking.keySet());
    report.count(Section.UNSUPPORTED, "types", "keys (" + SKIPPING + ")", lacking);
    report.count(Section.SUPPORTED, "types", "keys", types);
  }

  /** The smallest database comes first, and leaves the rest of its share to the others. */
  private End scanAll(Map<String, Long> databases) throws IOException, InterruptedException {
    List<String> order =
        databases.keySet().stream().sorted(Comparator.comparing(databases::get)).toList();
    End all = End.COMPLETE;
    for (int i = 0; i < order.size() && all != End.REFUSED; i++) {
      if (!order.equals(List.of("0"))
          && connection.request("SELECT", order.get(i)) instanceof Reply.Failure failure) {
        return refused("SELECT", failure);
      }
      End end = scan(seen + (keysMax - seen) / (order.size() - i));
      all = end == End.COMPLETE ? all : end;
    }
    return all;
  }

  private End scan(long until) throws IOException, InterruptedException {
    String cursor = "0";
    while (seen < until) {
      Reply reply = connection.request("SCAN", cursor, "COUNT", Integer.toString(STEP));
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
