package dev.millrace.engine.changes;

import dev.millrace.aof.SegmentedLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tracks the ranges of the replication stream that follow a consumer's position and contain no
 * changes. When the segment at a consumer's position is deleted, such a range proves that the
 * consumer has missed nothing.
 *
 * <p>Holds at most {@value #RANGES_MAX} ranges, plus one per consumer group (law L7).
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class QuietRanges {
  private static final int RANGES_MAX = 1024;

  private final SegmentedLog log;
  private final ChangeLog probe;

  /** Maps start to end offsets; no change begins strictly between the two. */
  private final NavigableMap<Long, Long> ranges = new TreeMap<>();

  /** The start offsets of the ranges that cannot grow, because a change begins at their end. */
  private final NavigableSet<Long> finished = new TreeSet<>();

  QuietRanges(SegmentedLog log, ChangeLog probe) {
    this.log = log;
    this.probe = probe;
  }

  /** The first offset after {@code position} that is not known to be free of changes. */
  long next(long position) {
    Map.Entry<Long, Long> range = ranges.floorEntry(position);
    return range == null ? position + 1 : Math.max(position + 1, range.getValue());
  }

  /** Notes that no change begins after {@code position} and before {@code until}. */
  void add(long position, long until) {
    if (ranges.size() >= RANGES_MAX && !ranges.containsKey(position)) {
      remove(ranges.firstKey());
    }
    extend(position, until);
  }

  private void extend(long position, long until) {
    Map.Entry<Long, Long> range = ranges.floorEntry(position);
    boolean covered = range != null && range.getValue() > position;
    ranges.merge(covered ? range.getKey() : position, Math.max(until, position + 1), Math::max);
  }

  private void remove(long from) {
    ranges.remove(from);
    finished.remove(from);
  }

  /**
   * Extends each change-free range up to the next change or the end of the AOF. Drops the ranges
   * that no consumer can need.
   *
   * @param groups the positions of the consumer groups
   */
  void refresh(NavigableSet<Long> groups) throws IOException {
    groups.forEach(position -> extend(position, position + 1));
    NavigableSet<Long> starts = new TreeSet<>();
    log.segments().forEach(segment -> starts.add(segment.range().start()));
    long coveredTo = 0;
    for (long from : new ArrayList<>(ranges.keySet())) {
      long until = next(from);
      if (until < log.held().start() || until <= coveredTo) {
        remove(from);
        continue;
      }
      until = finished.contains(from) ? until : advance(from, until);
      // Keep a range that can still grow, spans a segment boundary, or contains a group's position.
      // Boundaries matter because the AOF is deleted in whole segments.
      boolean needed =
          !finished.contains(from)
              || !starts.subSet(from, false, until, true).isEmpty()
              || !groups.subSet(from, until).isEmpty();
      if (needed) {
        coveredTo = until;
      } else {
        remove(from);
      }
    }
  }

  private long advance(long from, long known) throws IOException {
    long end = log.writtenOffset();
    if (known >= end) {
      return known;
    }
    long change = probe.firstChange(known, end);
    if (change >= 0) {
      finished.add(from);
    }
    long until = change >= 0 ? change : Math.max(known, probe.next());
    ranges.put(from, until);
    return until;
  }

  /** Whether the last {@link #refresh} found no change after a position. */
  boolean isCaughtUp(long position) {
    Map.Entry<Long, Long> range = ranges.floorEntry(position);
    return range != null && range.getValue() > position && !finished.contains(range.getKey());
  }

  /** The offset from which the next {@link #refresh} reads the AOF. */
  long keepsFrom() {
    return ranges.entrySet().stream()
        .filter(range -> !finished.contains(range.getKey()))
        .mapToLong(Map.Entry::getValue)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  List<StreamState.Range> all() {
    return ranges.entrySet().stream()
        .map(range -> new StreamState.Range(range.getKey(), range.getValue()))
        .toList();
  }

  /** Adds saved ranges, clipped to {@code end}. */
  void addAll(List<StreamState.Range> saved, long end) {
    for (StreamState.Range range : saved) {
      if (range.from() < end) {
        add(range.from(), Math.min(range.until(), end));
      }
    }
  }
}
