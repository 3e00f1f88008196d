package dev.millrace.tools.restore;

import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.RestorePoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The file {@code slots} in the backup of a cluster: which shard had which slots, and when.
 * Releases up to 0.6.0 neither write nor read it. Each line is a {@link Layout}:
 *
 * <pre>
 *   crc32c,first-seen,last-seen,shard:owned ranges:imported ranges,shard:…
 * </pre>
 *
 * <p>A corrupt line only makes the slots of its time unknown. Immutable.
 */
public final class SlotHistory {
  /** The file name. */
  public static final String FILE = "slots";

  private static final int BYTES_MAX = 512 << 10;

  /**
   * The slots of all shards, for as long as they did not change.
   *
   * @param lastMillis {@code Long.MAX_VALUE} for the newest one
   */
  record Layout(long firstMillis, long lastMillis, String text) {
    static final Layout UNKNOWN = new Layout(0, 0, "");

    Map<String, ShardSlots> shards() {
      Map<String, ShardSlots> shards = new TreeMap<>();
      for (String shard : text.isEmpty() ? new String[0] : text.split(",", -1)) {
        String[] fields = shard.split(":", -1);
        shards.put(fields[0], new ShardSlots(slots(fields[1]), slots(fields[2])));
      }
      return shards;
    }

    ShardSlots slotsOf(String shard) {
      return Stream.of(text.split(",", -1))
          .filter(word -> word.startsWith(shard + ":"))
          .map(word -> word.split(":", -1))
          .map(fields -> new ShardSlots(slots(fields[1]), slots(fields[2])))
          .findAny()
          .orElse(ShardSlots.NONE);
    }

    private static BitSet slots(String ranges) {
      return ShardSlots.parseRanges(List.of(ranges.split(" ", -1)));
    }

    private String line() {
      return withChecksum(firstMillis + "," + lastMillis + "," + text) + "\n";
    }
  }

  private final List<Layout> layouts;

  private SlotHistory(List<Layout> layouts) {
    this.layouts = layouts;
  }

  /** Reads the history, which is empty if the backup has none. */
  public static SlotHistory of(Location backup) throws IOException {
    return new SlotHistory(
        Objects.requireNonNullElse(backup.text(FILE), "")
            .lines()
            .filter(line -> line.equals(withChecksum(line.substring(line.indexOf(',') + 1))))
            .map(line -> line.split(",", 4))
            .map(words -> new Layout(Long.parseLong(words[1]), Long.parseLong(words[2]), words[3]))
            .toList());
  }

  private static String withChecksum(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits((int) crc.getValue()) + "," + text;
  }

  /** The content of the file. */
  public String text() {
    return layouts.stream().map(Layout::line).collect(Collectors.joining());
  }

  /** The slots that were last seen, by the shard's name. */
  public Map<String, ShardSlots> newest() {
    return at(Long.MAX_VALUE).shards();
  }

  /**
   * Returns a copy with new slots. If the file gets too large, the layouts that lasted the shortest
   * are dropped: they are from the middle of a resharding.
   *
   * @param unchangedMillis when the former slots were last seen
   */
  public SlotHistory with(Map<String, ShardSlots> shards, long unchangedMillis, long nowMillis) {
    List<Layout> all = new ArrayList<>(layouts);
    all.replaceAll(old ->
        old.lastMillis > nowMillis ? new Layout(old.firstMillis, unchangedMillis, old.text) : old);
    int bytes = text().length();
    while (bytes > BYTES_MAX && all.size() > 1) {
      Layout shortest =
          Collections.min(all, Comparator.comparingLong(old -> old.lastMillis - old.firstMillis));
      all.remove(shortest);
      bytes -= shortest.line().length();
    }
    List<String> words = new ArrayList<>();
    shards.forEach((name, slots) ->
        words.add(
            String.join(
                ":", name, ShardSlots.ranges(slots.owned()), ShardSlots.ranges(slots.imported()))));
    all.add(new Layout(nowMillis, Long.MAX_VALUE, String.join(",", words)));
    return new SlotHistory(all);
  }

  /**
   * Returns the layout at a time. Between two polls that is the later one, because a slot's new
   * shard may already have had keys in it.
   */
  Layout at(long millis) {
    Layout next = seenFrom(millis);
    return next.firstMillis - ShardMoves.CLOCK_SKEW_MILLIS <= millis ? next : Layout.UNKNOWN;
  }

  /** Returns the layout of these points, if it had been seen by the time of each. */
  Layout at(List<RestorePoint> points) {
    LongSummaryStatistics times =
        points.stream().mapToLong(RestorePoint::millis).summaryStatistics();
    Layout layout = seenFrom(times.getMax());
    return layout.firstMillis <= times.getMin() ? layout : Layout.UNKNOWN;
  }

  private Layout seenFrom(long millis) {
    return layouts.stream()
        .filter(layout -> layout.lastMillis >= millis)
        .findFirst()
        .orElse(Layout.UNKNOWN);
  }

  private Layout seenUpTo(long millis) {
    return layouts.reversed().stream()
        .filter(layout -> layout.firstMillis <= millis)
        .findFirst()
        .orElse(at(millis));
  }

  private Layout nearest(long millis) {
    return at(millis).equals(Layout.UNKNOWN) ? seenUpTo(millis) : at(millis);
  }

  /** Whether a shard was seen to import slots, and never to own one. */
  boolean hasOnlyImported(String shard) {
    List<ShardSlots> all = layouts.stream().map(layout -> layout.slotsOf(shard)).toList();
    return all.stream().allMatch(slots -> slots.owned().isEmpty())
        && all.stream().anyMatch(slots -> !slots.imported().isEmpty());
  }

  /**
   * Returns the moves whose keys may be at the end of no shard's backup.
   *
   * @param endMillis the end of each shard's backup, by its name
   */
  public List<MissedMove> missedMoves(Map<String, Long> endMillis) {
    // A source that has left the cluster is not restored, so none of its keys are.
    long latest = endMillis.values().stream().reduce(at(Long.MAX_VALUE).firstMillis, Math::max);
    List<MissedMove> missed = new ArrayList<>();
    endMillis.forEach((target, end) ->
        seenUpTo(end)
            .shards()
            .forEach((source, had) -> {
              long sourceEnd = endMillis.getOrDefault(source, latest);
              BitSet slots = seenFrom(sourceEnd).slotsOf(target).all();
              slots.and(had.owned());
              if (sourceEnd > end && !slots.isEmpty()) {
                boolean isCertain =
                    sourceEnd - end > ShardMoves.CLOCK_SKEW_MILLIS
                        && nearest(sourceEnd)
                            .slotsOf(target)
                            .gainedSince(nearest(end).slotsOf(target))
                            .intersects(slots);
                missed.add(new MissedMove(source, target, end, slots, isCertain));
              }
            }));
    return missed;
  }
}
