package dev.millrace.tools.analysis;

import static dev.millrace.tools.analysis.ReportOptions.number;
import static dev.millrace.tools.analysis.ReportOptions.object;
import static dev.millrace.tools.analysis.ReportOptions.percent;
import static dev.millrace.tools.analysis.ReportOptions.printable;

import dev.millrace.engine.offline.KeyPrefixes;
import dev.millrace.engine.snapshot.RdbEntry;
import dev.millrace.engine.snapshot.RdbSizes;
import dev.millrace.tools.aof.Columns;
import dev.millrace.tools.aof.Moment;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/**
 * Collects a dataset's biggest keys, and totals by type and key prefix. All figures are exact.
 *
 * <p>Owned by: one thread.
 */
final class KeySizes implements RdbSizes.Target {
  private static final List<RdbSizes.Type> TYPES = List.of(RdbSizes.Type.values());

  /** The number of counters per type: keys, bytes, and keys without a TTL. */
  private static final int COUNTERS_PER_TYPE = 3;

  private final int count;
  private final long[] totals = new long[COUNTERS_PER_TYPE * TYPES.size()];
  private final KeyPrefixes prefixes = new KeyPrefixes(totals.length);
  private final PriorityQueue<Key> biggest =
      new PriorityQueue<>(Comparator.comparingLong(Key::bytes));

  /** One key, with a printable name. */
  record Key(String name, int database, String type, long bytes, long expiryMillis) {
    private static final String LINE = "%15s  %-10s  %-19s  %2s  %s";
    static final String HEADING = LINE.formatted("bytes", "type", "expires", "db", "key");

    Key(String name, RdbEntry entry, RdbSizes.Type type, long bytes) {
      this(name, entry.database(), nameOf(type), bytes, entry.expireAtMillis());
    }

    String line() {
      return LINE.formatted(
          number(bytes),
          type,
          expiryMillis == RdbEntry.NONE ? "-" : Moment.of(expiryMillis),
          database,
          ReportOptions.visible(name));
    }

    Object json() {
      return object(
          "key",
          name,
          "db",
          database,
          "type",
          type,
          "bytes",
          bytes,
          "expires_ms",
          expiryMillis == RdbEntry.NONE ? null : expiryMillis);
    }
  }

  private record Group(String prefix, String type, long keys, long bytes, long withoutExpiry) {
    Object json() {
      return object(
          "prefix",
          printable(prefix),
          "type",
          type,
          "keys",
          keys,
          "bytes",
          bytes,
          "without_expiry",
          withoutExpiry);
    }
  }

  KeySizes(int count) {
    this.count = count;
  }

  @Override
  public void key(RdbEntry entry, RdbSizes.Type type, long bytes) {
    add(totals, entry, type, bytes);
    add(prefixes.countersOf(entry.keyAddress(), entry.keyLength()), entry, type, bytes);
    if (biggest.size() < count || bytes > biggest.element().bytes()) {
      biggest.add(
          new Key(
              KeptName.of(entry.keyAddress(), entry.keyLength()).toString(), entry, type, bytes));
      if (biggest.size() > count) {
        biggest.remove();
      }
    }
  }

  private static void add(long[] sums, RdbEntry entry, RdbSizes.Type type, long bytes) {
    int at = COUNTERS_PER_TYPE * TYPES.indexOf(type);
    sums[at]++;
    sums[at + 1] += bytes;
    sums[at + 2] += entry.expireAtMillis() == RdbEntry.NONE ? 1 : 0;
  }

  Map<String, Object> json() {
    return Map.of(
        "types", types().stream().map(Group::json).toList(),
        "prefixes", groups(prefixes.patterns(), count).stream().map(Group::json).toList(),
        "biggest", biggest().map(Key::json).toList());
  }

  void print(PrintWriter out) {
    printGroups(out, "Types", types());
    printGroups(out, "Prefixes", groups(prefixes.patterns(), count));
    out.printf("%nBiggest keys%n%s%n", Key.HEADING);
    biggest().forEach(key -> out.println(key.line()));
  }

  private static void printGroups(PrintWriter out, String title, List<Group> groups) {
    out.printf("%n%s%n", title);
    Columns table = new Columns(">keys", ">bytes", ">no expiry", "type", "prefix");
    for (Group group : groups) {
      table.add(
          number(group.keys),
          number(group.bytes),
          percent(group.withoutExpiry, group.keys),
          group.type,
          printable(group.prefix));
    }
    table.print(out);
  }

  private Stream<Key> biggest() {
    return biggest.stream().sorted(Comparator.comparingLong(Key::bytes).reversed());
  }

  private List<Group> types() {
    return groups(Map.of("*", totals), TYPES.size());
  }

  private static List<Group> groups(Map<String, long[]> byPrefix, int limit) {
    List<Group> groups = new ArrayList<>();
    byPrefix.forEach((prefix, sums) -> {
      for (int at = 0; at < sums.length; at += COUNTERS_PER_TYPE) {
        if (sums[at] > 0) {
          groups.add(
              new Group(
                  prefix,
                  nameOf(TYPES.get(at / COUNTERS_PER_TYPE)),
                  sums[at],
                  sums[at + 1],
                  sums[at + 2]));
        }
      }
    });
    return groups.stream()
        .sorted(Comparator.comparingLong(Group::bytes).reversed())
        .limit(limit)
        .toList();
  }

  private static String nameOf(RdbSizes.Type type) {
    return type.name().toLowerCase(Locale.ROOT);
  }
}
