package dev.millrace.bench.sidebyside;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Fills fresh servers with many small collections, or one large one, and prints the memory usage.
 */
@Command(
    name = "bench/memory",
    description = "Measure the memory use of collections in Millrace and in Redis.")
public final class CollectionMemory extends ComparisonCommand {
  /** The datasets to measure. Keys are 14 bytes long, and members resemble redis-benchmark's. */
  private enum Kind {
    HASHES("hash of 5 fields"),
    SETS("set of 10 integers"),
    SORTED_SETS("sorted set of 10 members"),
    LISTS("list of 10 items"),
    HASH_MEMBERS("field of one large hash"),
    SORTED_SET_MEMBERS("member of one large sorted set");

    final String title;

    Kind(String title) {
      this.title = title;
    }

    boolean isInOneKey() {
      return this == HASH_MEMBERS || this == SORTED_SET_MEMBERS;
    }

    String command(long i) {
      String words =
          switch (this) {
            case HASHES -> small("HSET", i, 5, n -> "field" + n + " value:" + (i + n));
            case SETS -> small("SADD", i, 10, n -> Long.toString(i + 1000L * n));
            case SORTED_SETS -> small("ZADD", i, 10, n -> (i + n) + " member:" + n);
            case LISTS -> small("RPUSH", i, 10, n -> "item:" + (i + n));
            case HASH_MEMBERS -> "HSET large field:" + i + " value:" + i;
            // Scatter the scores so that sort order differs from insertion order.
            case SORTED_SET_MEMBERS ->
                "ZADD large " + ((i * 0x9E3779B97F4A7C15L) >>> 24) + " member:" + i;
          };
      return PlainClient.command(words.split(" ", -1));
    }

    private static String small(String command, long key, int size, IntFunction<String> member) {
      Stream<String> members = IntStream.range(0, size).mapToObj(member);
      return format("%s key:%010d ", command, key) + members.collect(Collectors.joining(" "));
    }
  }

  @Option(names = "--collections", description = "Number of small collections of each kind.")
  private long collections = 1_000_000;

  @Option(names = "--members", description = "Number of members in each large collection.")
  private long members = 5_000_000;

  @Option(
      names = "--kinds",
      split = ",",
      description = "Kinds to measure: ${COMPLETION-CANDIDATES} (default: all).")
  private List<Kind> kinds = List.of(Kind.values());

  private final List<String> rows = new ArrayList<>();

  public CollectionMemory() {
    super("millrace", "redis7");
  }

  @Override
  protected void readOptions() {
    requireServers(2);
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    for (Kind kind : kinds) {
      MemoryPerKey peer = measure(lineup.all().getLast(), kind);
      MemoryPerKey ours = measure(lineup.all().getFirst(), kind);
      String allocated = cells(peer.allocatedBytes(), ours.allocatedBytes());
      rows.add(kind.title + allocated + cells(peer.residentBytes(), ours.residentBytes()));
    }
  }

  @Override
  protected String report() {
    String title = "Bytes per collection of %,d small ones, or per member of %,d";
    String head = "| %s | %s | ratio | %1$s, resident | %2$s, resident | ratio";
    return Markdown.table(
        format(title, collections, members),
        format(head, lineup.all().getLast().title(), lineup.all().getFirst().title()),
        rows);
  }

  private MemoryPerKey measure(Contender contender, Kind kind)
      throws IOException, InterruptedException {
    progress.println(kind.title + ": " + contender.title());
    long count = kind.isInOneKey() ? members : collections;
    long keys = kind.isInOneKey() ? 1 : collections;
    MemoryPerKey.Filler filler = client -> client.fill(count, kind::command);
    return MemoryPerKey.measure(contender, List.of(), keys, count, filler);
  }

  private static String cells(double peer, double ours) {
    return format(" | %.1f | %.1f | %.2f", peer, ours, ours / peer);
  }
}
