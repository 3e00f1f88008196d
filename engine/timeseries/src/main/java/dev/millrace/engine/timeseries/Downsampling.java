package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.timeseries.store.Accumulator;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.DuplicatePolicy;
import dev.millrace.engine.timeseries.store.Name;
import dev.millrace.engine.timeseries.store.Rule;
import dev.millrace.engine.timeseries.store.SampleScan;
import dev.millrace.engine.timeseries.store.Samples;
import dev.millrace.engine.timeseries.store.Series;
import dev.millrace.engine.timeseries.store.SeriesType;

/**
 * Runs the compaction rules of a series after its samples have changed. A stock master or replica
 * runs the same rules on its own, so this class follows Redis even where a query would answer
 * differently.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class Downsampling {
  private final SeriesType type;
  private final SampleScan scan;
  private final Accumulator bucket = new Accumulator();

  Downsampling(SeriesType type) {
    this.type = type;
    this.scan = type.newScan();
  }

  static long start(long rule, long time) {
    return Buckets.start(time, Rule.duration(rule), Rule.alignment(rule));
  }

  private static long last(long rule, long time) {
    return Buckets.last(time, Rule.duration(rule), Rule.alignment(rule));
  }

  /** Returns the first rule, after removing those that have ended. */
  private long rules(Call call, long source) {
    long series = Series.of(source);
    if (Series.firstRule(series) != 0) {
      type.links.prune(call.database(), source);
    }
    return Series.firstRule(series);
  }

  /** Call after adding the newest sample. */
  void appended(Call call, long source, long time, double value) {
    for (long rule = rules(call, source); rule != 0; rule = Rule.next(rule)) {
      long open = Rule.openBucket(rule);
      long start = start(rule, time);
      bucket.resume(rule);
      if (start > open) {
        if (open != Rule.NO_BUCKET) {
          close(call, source, rule, time, value);
        }
        Rule.openBucket(rule, start);
        bucket.bounds(start, Buckets.plus(last(rule, time), 1));
      }
      bucket.offer(time, value);
      bucket.store(rule);
    }
  }

  private void close(Call call, long source, long rule, long nextTime, double nextValue) {
    if (bucket.hasSamples()) {
      if (!Double.isNaN(nextValue)) {
        bucket.followedBy(nextTime, nextValue);
      }
      type.samples.put(
          changeDestination(call, source, rule),
          Rule.openBucket(rule),
          bucket.result(),
          DuplicatePolicy.LAST);
      long name = Rule.destination(rule);
      call.notify(
          KeyspaceEvents.MODULE,
          "ts.add:dest",
          call.database(),
          Name.address(name),
          Name.length(name));
    }
    bucket.nextBucket();
  }

  /** Call after adding or replacing any other sample. */
  void inserted(Call call, long source, long time) {
    long series = Series.of(source);
    for (long rule = rules(call, source); rule != 0; rule = Rule.next(rule)) {
      if (time >= start(rule, Series.lastTime(series))) {
        recomputeOpen(series, rule, time);
      } else {
        recomputeClosed(call, source, rule, time);
      }
    }
  }

  /**
   * Call after deleting the samples between two times.
   *
   * @param formerLast the time of the newest sample before the deletion
   */
  void deleted(Call call, long source, long from, long to, long formerLast) {
    long series = Series.of(source);
    for (long rule = rules(call, source); rule != 0; rule = Rule.next(rule)) {
      long open = start(rule, formerLast);
      if (from < open) {
        recomputeClosed(call, source, rule, from);
        type.samples.delete(
            changeDestination(call, source, rule),
            last(rule, from) + 1,
            Math.min(open, start(rule, to)) - 1);
      }
      if (to < open) {
        recomputeClosed(call, source, rule, to);
      } else if (!recomputeOpen(series, rule, open)) {
        reopen(series, rule, changeDestination(call, source, rule));
      }
    }
  }

  /** Replaces an emptied open bucket by the destination's newest one. */
  private void reopen(long series, long rule, long destination) {
    long time = Series.lastTime(destination);
    type.samples.delete(destination, time, time);
    Rule.openBucket(rule, recomputeOpen(series, rule, time) ? start(rule, time) : Rule.NO_BUCKET);
  }

  /** Returns whether the bucket has any sample. */
  private boolean recomputeOpen(long series, long rule, long time) {
    boolean hadSamples = bucket.resume(rule).hasSamples();
    compute(series, rule, time);
    boolean hasAny = bucket.hasSamples();
    bucket.hasSamples(hadSamples);
    bucket.store(rule);
    return hasAny;
  }

  private void recomputeClosed(Call call, long source, long rule, long time) {
    long start = start(rule, time);
    compute(Series.of(source), rule, time);
    long destination = changeDestination(call, source, rule);
    if (bucket.hasSamples()) {
      type.samples.insert(destination, start, bucket.result(), DuplicatePolicy.LAST);
    } else {
      type.samples.delete(destination, start, start);
    }
  }

  /** Aggregates the bucket around a time from the retained samples, NaNs included. */
  private void compute(long series, long rule, long time) {
    long oldest = Series.retainedFrom(series);
    long start = start(rule, time);
    long last = last(rule, time);
    Samples samples = scan.samples;
    boolean isWeighted = Rule.aggregator(rule) == Aggregator.TWA;
    bucket.begin(Rule.aggregator(rule)).bounds(start, Buckets.plus(last, 1));
    if (isWeighted && scan.open(series, oldest, start - 1, Direction.REVERSE).next()) {
      bucket.precededBy(samples.time(0), samples.value(0));
    }
    scan.open(series, Math.max(oldest, start), last, Direction.FORWARD);
    while (scan.next()) {
      for (int i = 0; i < samples.size(); i++) {
        bucket.add(samples.time(i), samples.value(i));
      }
    }
    if (isWeighted
        && last < Series.lastTime(series)
        && scan.open(series, last + 1, Long.MAX_VALUE, Direction.FORWARD).next()) {
      bucket.followedBy(samples.time(0), samples.value(0));
    }
  }

  /**
   * Tells the snapshot, WATCH, tracking and eviction of a write to a key that the command does not
   * name.
   */
  private long changeDestination(Call call, long source, long rule) {
    long entry = type.links.destinationOf(call.database(), source, rule);
    long hash = call.keyspace().hashOf(entry);
    call.database().aboutToChange(hash);
    call.database().touch(entry);
    call.keyChanged(call.database(), Entry.keyAddress(entry), Entry.keyLength(entry), hash);
    return Series.of(entry);
  }
}
