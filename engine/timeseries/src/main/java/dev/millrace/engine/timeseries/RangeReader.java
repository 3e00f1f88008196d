package dev.millrace.engine.timeseries;

import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.timeseries.store.Accumulator;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.Chunk;
import dev.millrace.engine.timeseries.store.ChunkTree;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.SampleScan;
import dev.millrace.engine.timeseries.store.Samples;
import dev.millrace.engine.timeseries.store.Series;
import dev.millrace.engine.timeseries.store.SeriesType;
import java.util.Arrays;

/**
 * Runs a {@link RangeQuery} on one series. Buckets take their samples in the order of the scan, so
 * in reverse, as in Redis, {@code first} is the newest.
 *
 * <p>Owned by: executor thread.
 */
final class RangeReader {
  private static final long NONE = -1;

  private final RangeQuery query;
  private final QueryLimits limits;
  private final ChunkTree chunks;
  private final SampleScan scan;
  private final LatestBucket latest;
  private final Neighbor earlier;
  private final Neighbor later;
  private final Neighbor secondEarlier;
  private final Neighbor secondLater;
  private final Accumulator[] buckets = new Accumulator[RangeQuery.AGGREGATORS_MAX];
  private final double[] values = new double[RangeQuery.AGGREGATORS_MAX];

  private Rows out = (_, _, _) -> {};
  private long series;
  private long rows;
  private int width;
  private boolean isForward;
  private boolean isWeighted;

  // The first and last time of the open bucket.
  private long start;
  private long last;

  RangeReader(SeriesType type, RangeQuery query, QueryLimits limits) {
    this.query = query;
    this.limits = limits;
    chunks = type.chunks;
    scan = type.newScan();
    latest = new LatestBucket(type.links);
    earlier = new Neighbor(type.newScan(), Direction.REVERSE, limits);
    later = new Neighbor(type.newScan(), Direction.FORWARD, limits);
    secondEarlier = new Neighbor(type.newScan(), Direction.REVERSE, limits);
    secondLater = new Neighbor(type.newScan(), Direction.FORWARD, limits);
    Arrays.setAll(buckets, _ -> new Accumulator());
  }

  /** Charges the limits with what the query is certain to need, without decoding anything. */
  void estimate(long queried) {
    if (query.count < Series.count(queried)) {
      return;
    }
    long from = Math.max(query.from, Series.retainedFrom(queried));
    for (long chunk = chunks.seek(queried, from);
        chunk != 0 && Chunk.lastTime(chunk) <= query.to;
        chunk = chunks.next()) {
      if (Chunk.firstTime(chunk) >= from) {
        limits.scanned(Chunk.count(chunk));
        limits.produced(
            query.aggregators.isEmpty() && !query.hasFilters() && !query.isGrouped
                ? Chunk.count(chunk)
                : 0);
      }
    }
  }

  /** Produces the rows of a series, and returns their number. */
  long read(Database database, long entry, Rows to) {
    begin(Series.of(entry), to);
    long from = Math.max(query.from, Series.retainedFrom(series));
    boolean hasLatest =
        query.wantsLatest
            && latest.find(database, entry)
            && latest.time >= from
            && latest.time <= query.to;
    if (hasLatest && !isForward) {
      takeLatest();
    }
    scan.open(series, from, query.to, query.direction);
    boolean isRowPerSample = width == 0 && !query.hasFilters();
    while (rows < query.count && scan.next(isRowPerSample ? query.count - rows : Long.MAX_VALUE)) {
      take(scan.samples);
    }
    if (hasLatest && isForward) {
      takeLatest();
    }
    if (width > 0 && rows < query.count) {
      finish();
    }
    return rows;
  }

  private void begin(long queried, Rows to) {
    series = queried;
    out = to;
    rows = 0;
    start = NONE;
    last = NONE;
    width = query.aggregators.size();
    isForward = query.direction == Direction.FORWARD;
    isWeighted = query.aggregators.contains(Aggregator.TWA);
    earlier.open(series);
    later.open(series);
    secondEarlier.open(series);
    secondLater.open(series);
    for (int i = 0; i < width; i++) {
      buckets[i].begin(query.aggregators.get(i));
    }
  }

  private void takeLatest() {
    scan.samples.setOnly(latest.time, latest.value);
    take(scan.samples);
  }

  private void take(Samples samples) {
    int inRange = samples.size();
    query.filter(samples);
    int i = 0;
    while (i < samples.size() && rows < query.count) {
      if (width == 0) {
        values[0] = samples.value(i);
        emit(samples.time(i++), 1);
      } else {
        i = takeIntoBucket(samples, i);
      }
    }
    limits.scanned(rows < query.count ? inRange : i);
  }

  /**
   * Takes the samples from an index on that lie in one bucket, and returns the index after them.
   */
  private int takeIntoBucket(Samples samples, int first) {
    long time = samples.time(first);
    if (time < start || time > last) {
      advanceTo(time, samples.value(first));
    }
    int end = first + 1;
    while (end < samples.size() && samples.time(end) >= start && samples.time(end) <= last) {
      end++;
    }
    for (int i = 0; i < width; i++) {
      buckets[i].offer(samples, first, end);
    }

    return end;
  }

  /** Closes the open bucket, and opens that of the next sample. */
  private void advanceTo(long time, double value) {
    boolean isFirst = start == NONE;
    if (!isFirst) {
      close(time, value);
    }
    long nextStart = Buckets.start(time, query.duration, query.alignment);
    long nextLast = Buckets.last(time, query.duration, query.alignment);
    if (isFirst) {
      emitInterpolated(isForward ? NONE : nextLast, isForward ? nextStart - 1 : Long.MAX_VALUE);
    } else if (isWeighted) {
      emitInterpolated(Math.min(last, nextLast), Math.max(start, nextStart) - 1);
    } else if (query.wantsEmpty) {
      emitEmpty(Math.min(last, nextLast) + 1, Math.max(start, nextStart) - 1);
    }
    start = nextStart;
    last = nextLast;
    if (isWeighted) {
      Neighbor before = isForward ? earlier : later;
      boolean isPreceded = isFirst && findBeyond(before);
      for (int i = 0; i < width; i++) {
        buckets[i].bounds(isForward ? low() : high(), isForward ? high() : low());
        if (isPreceded) {
          buckets[i].precededBy(before.time, before.value);
        }
      }
    }
  }

  /** Looks for a sample outside the part of the open bucket that is in the range. */
  private boolean findBeyond(Neighbor side) {
    long end = Math.min(last, query.to);
    return side == earlier ? side.find(low() - 1) : end < Long.MAX_VALUE && side.find(end + 1);
  }

  /** The start of the period that the open bucket's time-weighted average covers. */
  private long low() {
    return Math.max(start, query.from);
  }

  private long high() {
    return Math.min(Buckets.plus(last, 1), query.to);
  }

  private void finish() {
    if (start == NONE) {
      emitInterpolated(NONE, Long.MAX_VALUE);
      return;
    }
    Neighbor after = isForward ? later : earlier;
    boolean isFollowed = isWeighted && findBeyond(after);
    close(after.time, isFollowed ? after.value : Double.NaN);
    emitInterpolated(isForward ? last : NONE, isForward ? Long.MAX_VALUE : start - 1);
  }

  private void close(long nextTime, double nextValue) {
    boolean isReported = query.wantsEmpty;
    for (int i = 0; i < width; i++) {
      isReported |= buckets[i].hasSamples();
      if (!Double.isNaN(nextValue)) {
        buckets[i].followedBy(nextTime, nextValue);
      }
    }
    if (isReported) {
      emitBucket();
    }
    for (int i = 0; i < width; i++) {
      buckets[i].nextBucket();
    }
  }

  /**
   * Emits the empty buckets in {@code (after, to]} if a time-weighted average can interpolate them.
   */
  private void emitInterpolated(long after, long to) {
    if (isWeighted && query.wantsEmpty && after < query.to) {
      long first = Math.max(after + 1, query.from);
      long end = Math.min(to, query.to);
      if (first <= end && earlier.find(first - 1) && later.find(end)) {
        emitEmpty(first, end);
      }
    }
  }

  /** Emits the buckets that cover a period without samples. */
  private void emitEmpty(long from, long to) {
    limits.expect(Math.min((to - from) / query.duration, query.count - rows), width);
    for (long time = isForward ? from : to;
        time >= from && time <= to && rows < query.count;
        time = isForward ? last + 1 : start - 1) {
      start = Buckets.start(time, query.duration, query.alignment);
      last = Buckets.last(time, query.duration, query.alignment);
      limits.scanned(query.isGrouped ? 1 : 0);
      emitBucket();
    }
  }

  private void emitBucket() {
    for (int i = 0; i < width; i++) {
      values[i] = buckets[i].hasSamples() ? buckets[i].queryResult() : emptyValue(buckets[i]);
    }
    emit(Buckets.plus(start, query.reportedOffset), width);
  }

  private double emptyValue(Accumulator bucket) {
    return switch (bucket.aggregator()) {
      case SUM, COUNT, COUNTNAN, COUNTALL -> 0;
      case LAST -> bucket.result();
      case TWA -> fromNeighbors();
      default -> Double.NaN;
    };
  }

  /**
   * The time-weighted average of a bucket without numbers. Beyond the oldest or newest number, that
   * number holds for half of the time between it and its own neighbor.
   */
  private double fromNeighbors() {
    boolean hasEarlier = earlier.find(low() - 1);
    boolean hasLater = later.find(high());
    if (hasEarlier && hasLater) {
      return Accumulator.within(
          (between(low()) + between(high())) / 2,
          Math.min(earlier.value, later.value),
          Math.max(earlier.value, later.value));
    }
    if (hasEarlier && secondEarlier.find(earlier.time - 1)) {
      return heldAt(low(), earlier, secondEarlier);
    }
    if (hasLater && secondLater.find(Buckets.plus(later.time, 1))) {
      return heldAt(high(), later, secondLater);
    }
    return Double.NaN;
  }

  private static double heldAt(long time, Neighbor nearest, Neighbor second) {
    long reach = Math.abs(second.time - nearest.time) / 2;
    return Math.abs(time - nearest.time) < reach ? nearest.value : Double.NaN;
  }

  private double between(long time) {
    return Accumulator.interpolate(time, earlier.time, earlier.value, later.time, later.value);
  }

  private void emit(long time, int columns) {
    if (rows < query.count) {
      limits.produced(query.isGrouped ? 0 : columns);
      rows++;
      out.row(time, values, columns);
    }
  }
}
