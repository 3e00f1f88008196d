package dev.millrace.tools.check;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.server.ServerTables;
import dev.millrace.engine.snapshot.AbsentType;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts a server's keys by type, with SCAN and TYPE at a bounded rate. Neither counts as an access
 * for eviction.
 */
final class TypeScan {
  static final int KEYS_PER_SECOND = 10_000;
  static final String SKIPPING = SkippedData.DIRECTIVE + " yes leaves them out";

  private static final int STEP = 100;
  private static final int EXAMPLE_BYTES_MAX = 64;

  /** The types whose name in the reply to TYPE would mislead. */
  private static final Map<String, String> LABELS =
      Map.of("bitmap", AbsentType.ROARING_BITMAP.label, "pathhash", AbsentType.PATH_HASH.label);

  private static final String MARKS = "BLESS marks";

  /**
   * How many keys to read.
   *
   * @param keysOfLargest those of the largest server that is checked, for which one option must do
   */
  record Limit(long keysMax, long keysOfLargest) {}

  private final Instance server;
  private final Limit limit;
  private final Map<String, Long> types = new TreeMap<>();
  private final Map<String, String> examples = new HashMap<>();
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
    long marks = Instance.number(info, "blessed_keys");
    if (marks > 0) {
      types.put(MARKS, marks);
    }
    long startNanos = System.nanoTime();
    boolean isSample;
    try (Work work = Work.begin("reading the types of keys", Math.min(keys, limit.keysMax))) {
      isSample = scanAll(databases, work) == End.AT_LIMIT;
    }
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
    reportLacking(lacking.entrySet().stream().map(this::inWords).toList(), report);
    report.count(Section.SUPPORTED, "types", "keys", types);
    if (types.containsKey("set") && mayHaveExpiringSets(info)) {
      report.add(
          Section.NOT_CHECKED,
          "types",
          "TYPE does not show sets with expiring members, which Millrace lacks: check an RDB file");
    }
  }

  private static boolean mayHaveExpiringSets(InfoText info) {
    return Instance.hashesWithExpiringFields(info) > 0
        && !info.text("redis_version").matches("([2-7]|8\\.(\\d|10))\\..*");
  }

  private String inWords(Map.Entry<String, Long> type) {
    String name = type.getKey();
    String example = examples.containsKey(name) ? ", such as " + examples.get(name) : "";
    return "%s (%d%s)".formatted(LABELS.getOrDefault(name, name), type.getValue(), example);
  }

  /** Reports what Millrace lacks. Each item begins with the name of its type. */
  static void reportLacking(List<String> items, Report report) {
    List<String> refused =
        items.stream()
            .filter(item ->
                Stream.of(AbsentType.values())
                    .anyMatch(type -> !type.isSkippable && item.startsWith(type.label)))
            .toList();
    report.list(Section.UNSUPPORTED, "types", "convert or delete these keys first", refused);
    report.list(
        Section.UNSUPPORTED,
        "types",
        SKIPPING,
        items.stream().filter(item -> !refused.contains(item)).toList());
  }

  private void findMarkedKey() throws IOException {
    if (server.connection().request("BLESS", "SCAN", "0", "NO-EVICT", "COUNT", "10")
            instanceof Reply.Items(List<Reply> parts)
        && parts.size() == 2
        && parts.getLast() instanceof Reply.Items(List<Reply> keys)) {
      keys.forEach(key -> keepExample(MARKS, key));
    }
  }

  private void keepExample(String type, Reply key) {
    if (!examples.containsKey(type) && key instanceof Reply.Text(String name)) {
      examples.put(
          type, ConfigCheck.decoded(name.substring(0, Math.min(name.length(), EXAMPLE_BYTES_MAX))));
    }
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
  private End scanAll(Map<String, Long> databases, Work work)
      throws IOException, InterruptedException {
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
      if (types.containsKey(MARKS) && !examples.containsKey(MARKS)) {
        findMarkedKey();
      }
      End end = scan(seen + (limit.keysMax - seen) / (order.size() - i), work);
      all = end == End.COMPLETE ? all : end;
    }
    return all;
  }

  private End scan(long until, Work work) throws IOException, InterruptedException {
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
      work.advance(keys.size());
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
        keepExample(type.text(), keys.get(i));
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
