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
 * Tracks "quiet" ranges of the replication stream. A quiet range starts at a consumer's position
 * and contains no data changes. It may contain PINGs, for example.
 *
 * <p>While no data changes, the consumer's position stays the same, but the AOF keeps growing. The
 * segment at that position may eventually be deleted. The quiet range then proves that the consumer
 * has missed nothing.
 *
 * <p>Holds at most {@value #RANGES_MAX} ranges, plus one per consumer group (law L7).
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class QuietRanges {
  private static final int RANGES_MAX = 1024;

  private final SegmentedLog log;
  private final ChangeLog probe;
  private final Gap gap;

  /**
   * Maps each range's start offset to its end offset. A change may begin at either offset, but not
   * between them.
   */
  private final NavigableMap<Long, Long> ranges = new TreeMap<>();

  /**
   * The start offsets of the finished ranges. A range is finished once it has reached the next
   * change, so it cannot grow any more.
   */
  private final NavigableSet<Long> finished = new TreeSet<>();

  QuietRanges(SegmentedLog log, ChangeLog probe, Gap gap) {
    this.log = log;
    this.probe = probe;
    this.gap = gap;
  }

  /**
   * Returns the earliest offset after {@code position} at which a change could begin, skipping a
   * range that is known to have none.
   */
  long next(long position) {
    Map.Entry<Long, Long> range = ranges.floorEntry(position);
    return range == null ? position + 1 : Math.max(position + 1, range.getValue());
  }

  /** Records that no change begins between {@code position} and {@code until}, both exclusive. */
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
   * Reads the AOF to extend each range, until the range reaches the next change or the end of the
   * AOF. Also drops the ranges that are of no use to any consumer.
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
        // A range that ends in a gap goes on once that is fetched.
        if (until > Math.max(coveredTo, from + 1) && gap.contains(until)) {
          coveredTo = until;
        } else {
          remove(from);
        }
        continue;
      }
      until = finished.contains(from) ? until : advance(from, until);
      // Keep this change-free range if it can still grow, crosses an AOF segment boundary, or
      // contains a consumer group's position. The boundary matters because the earlier segment may
      // be deleted. The range then proves that a consumer in that segment has missed nothing.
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
    long change = -1;
    try {
      change = probe.firstChange(known, end);
    } catch (IOException e) {
      if (!gap.contains(known)) {
        throw e;
      }
    }
    if (gap.contains(known)) {
      // A base has come first meanwhile, so the probe has failed or begun after the gap.
      return known;
    }
    if (change >= 0) {
      finished.add(from);
    }
    long until = change >= 0 ? change : Math.max(known, probe.next());
    ranges.put(from, until);
    return until;
  }

  /** Whether a consumer at this position has read all changes, as of the last {@link #refresh}. */
  boolean isCaughtUp(long position) {
    Map.Entry<Long, Long> range = ranges.floorEntry(position);
    return range != null
        && range.getValue() > position
        && !finished.contains(range.getKey())
        && !gap.contains(range.getValue());
  }

  /**
   * The offset from which the AOF must be retained, because the next {@link #refresh} reads from
   * there.
   */
  long retainFrom() {
    return ranges.entrySet().stream()
        .filter(range -> !finished.contains(range.getKey()))
        .mapToLong(Map.Entry::getValue)
        .filter(until -> gap.isAwaited(until) || !gap.contains(until))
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
