package dev.millrace.engine.timeseries.store;

import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.util.Arrays;

/**
 * The running state of an {@link Aggregator}. A rule's open bucket passes between Redis and
 * Millrace in RDB files, and both then continue it. So the fields are those of the RDB format, and
 * the order of the arithmetic must not change.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public final class Accumulator {
  private static final int FIELDS_MAX = 10;
  static final int BYTES = (1 + FIELDS_MAX) * Long.BYTES;

  // Indexes of fields. Field 0 is a sum, a count, a maximum, an area or the result itself.
  private static final int VALUE = 0;
  private static final int MINIMUM = 1;
  private static final int IS_EMPTY = 1;
  private static final int AVERAGED = 1;
  private static final int IS_MEAN = 2;
  private static final int SQUARES = 1;
  private static final int SQUARED = 2;

  // The fields of the time-weighted average.
  private static final int PREVIOUS_TIME = 1;
  private static final int PREVIOUS_VALUE = 2;
  private static final int ENTRY_TIME = 3;
  private static final int EXIT_TIME = 4;
  private static final int FIRST_TIME = 5;
  private static final int LAST_TIME = 6;
  private static final int LACKS_PREVIOUS = 7;
  private static final int WEIGHTED = 8;

  // Two more fields check the result of a query, and no rule stores them: the bounds of an average,
  // or the state of Welford's algorithm for a variance.
  private static final int LOWEST = FIELDS_MAX;
  private static final int HIGHEST = FIELDS_MAX + 1;
  private static final int MEAN = FIELDS_MAX;
  private static final int DEVIATIONS = FIELDS_MAX + 1;

  /** Redis's variance is reported unless its relative error is larger than this. */
  private static final double VARIANCE_ERROR_MAX = 1e-6;

  private static final int[] REDUCER_FIELDS = {VALUE, SQUARES, SQUARED, MEAN, DEVIATIONS};

  /** The size of the state of an aggregator that REDUCE accepts. */
  public static final int REDUCER_LONGS = REDUCER_FIELDS.length + 1;

  private final long[] fields = new long[FIELDS_MAX + 2];
  private Aggregator aggregator = Aggregator.SUM;
  private boolean hasSamples;

  private double real(int field) {
    return Double.longBitsToDouble(fields[field]);
  }

  private void real(int field, double value) {
    fields[field] = Double.doubleToLongBits(value);
  }

  /** Begins the first bucket. */
  public Accumulator begin(Aggregator function) {
    aggregator = function;
    hasSamples = false;
    real(VALUE, Double.NaN);
    nextBucket();
    return this;
  }

  /** Begins a bucket. LAST and TWA remember the last sample of the one before. */
  public void nextBucket() {
    double value = real(VALUE);
    long previousTime = fields[PREVIOUS_TIME];
    double previousValue = real(PREVIOUS_VALUE);
    Arrays.fill(fields, 0);
    if (aggregator == Aggregator.AVG || aggregator == Aggregator.TWA) {
      real(LOWEST, Double.POSITIVE_INFINITY);
      real(HIGHEST, Double.NEGATIVE_INFINITY);
    }
    switch (aggregator) {
      case MIN, MAX, RANGE -> {
        real(VALUE, -Double.MAX_VALUE);
        real(MINIMUM, Double.MAX_VALUE);
      }
      case FIRST -> fields[IS_EMPTY] = 1;
      case LAST -> real(VALUE, value);
      case TWA -> {
        fields[LACKS_PREVIOUS] = 1;
        if (hasSamples && !Double.isNaN(previousValue)) {
          precededBy(previousTime, previousValue);
        }
      }
      default -> {}
    }
    hasSamples = false;
  }

  public Aggregator aggregator() {
    return aggregator;
  }

  /** Whether the bucket was offered a sample that counts. */
  public boolean hasSamples() {
    return hasSamples;
  }

  public void hasSamples(boolean has) {
    hasSamples = has;
  }

  /** Adds a sample if it {@link Aggregator#takes counts}. */
  public void offer(long time, double value) {
    if (aggregator.takes(value)) {
      add(time, value);
    }
  }

  /**
   * Offers the samples {@code [from, to)}. The common aggregators run in registers, unless they
   * meet a NaN or overflow.
   */
  public void offer(Samples samples, int from, int to) {
    boolean isDone =
        switch (aggregator) {
          case SUM, AVG, COUNT -> addSum(samples, from, to);
          case MIN, MAX, RANGE -> addExtremes(samples, from, to);
          default -> false;
        };
    hasSamples |= isDone;
    for (int i = from; !isDone && i < to; i++) {
      offer(samples.time(i), samples.value(i));
    }
  }

  private boolean addSum(Samples samples, int from, int to) {
    double sum = real(VALUE);
    double low = real(LOWEST);
    double high = real(HIGHEST);
    for (int i = from; i < to; i++) {
      double value = samples.value(i);
      sum += value;
      if (value < low) {
        low = value;
      }
      if (value > high) {
        high = value;
      }
    }
    if (!Double.isFinite(sum) || fields[IS_MEAN] != 0) {
      return false;
    }
    real(VALUE, aggregator == Aggregator.COUNT ? real(VALUE) + (to - from) : sum);
    real(AVERAGED, real(AVERAGED) + (to - from));
    real(LOWEST, low);
    real(HIGHEST, high);
    return true;
  }

  private boolean addExtremes(Samples samples, int from, int to) {
    double low = samples.value(from);
    double high = low;
    if (Double.isNaN(low)) {
      return false;
    }
    for (int i = from + 1; i < to; i++) {
      double value = samples.value(i);
      if (value < low) {
        low = value;
      } else if (value > high) {
        high = value;
      }
    }
    add(0, low);
    add(0, high);
    return true;
  }

  /** Adds a sample, whatever its value. */
  public void add(long time, double value) {
    hasSamples = true;
    switch (aggregator) {
      case MIN, MAX, RANGE -> {
        if (aggregator != Aggregator.MIN && value > real(VALUE)) {
          real(VALUE, value);
        }
        if (aggregator != Aggregator.MAX && value < real(MINIMUM)) {
          real(MINIMUM, value);
        }
      }
      case SUM -> real(VALUE, real(VALUE) + value);
      case AVG -> addToAverage(value);
      case COUNT, COUNTNAN, COUNTALL -> real(VALUE, real(VALUE) + 1);
      case FIRST -> {
        real(VALUE, fields[IS_EMPTY] != 0 ? value : real(VALUE));
        fields[IS_EMPTY] = 0;
      }
      case LAST -> real(VALUE, value);
      case STD_P, STD_S, VAR_P, VAR_S -> {
        real(VALUE, real(VALUE) + value);
        real(SQUARES, real(SQUARES) + value * value);
        addDeviation(value, (double) ++fields[SQUARED]);
      }
      case TWA -> addWeighted(time, value);
    }
  }

  private void addDeviation(double value, double count) {
    double distance = value - real(MEAN);
    real(MEAN, real(MEAN) + (value / count - real(MEAN) / count));
    real(DEVIATIONS, real(DEVIATIONS) + (count - 1) / count * distance * distance);
  }

  private void widenBounds(double value) {
    real(LOWEST, Math.min(real(LOWEST), value));
    real(HIGHEST, Math.max(real(HIGHEST), value));
  }

  /** Keeps the sum, or the mean once the sum would overflow. */
  private void addToAverage(double value) {
    widenBounds(value);
    double count = real(AVERAGED) + 1;
    real(AVERAGED, count);
    if (fields[IS_MEAN] != 0) {
      real(VALUE, real(VALUE) * ((count - 1) / count) + value / count);
    } else if (Double.isInfinite(real(VALUE) + value)) {
      fields[IS_MEAN] = 1;
      real(VALUE, real(VALUE) / count + value / count);
    } else {
      real(VALUE, real(VALUE) + value);
    }
  }

  /** For TWA: sets the times at which the scan enters and leaves the bucket. */
  public void bounds(long entry, long exit) {
    if (aggregator == Aggregator.TWA) {
      fields[ENTRY_TIME] = entry;
      fields[EXIT_TIME] = exit;
    }
  }

  /** For TWA: gives the sample that the scan met before the bucket. */
  public void precededBy(long time, double value) {
    if (aggregator == Aggregator.TWA) {
      fields[PREVIOUS_TIME] = time;
      real(PREVIOUS_VALUE, value);
      fields[LACKS_PREVIOUS] = 0;
      widenBounds(value);
    }
  }

  /** For TWA: gives the sample that the scan meets after the bucket. */
  public void followedBy(long time, double value) {
    if (aggregator == Aggregator.TWA) {
      long exit = fields[EXIT_TIME];
      addArea(fields[PREVIOUS_TIME], real(PREVIOUS_VALUE), exit, valueAt(exit, time, value));
      fields[LAST_TIME] = exit;
      widenBounds(value);
    }
  }

  private void addWeighted(long time, double value) {
    widenBounds(value);
    if (fields[WEIGHTED]++ > 0) {
      addArea(fields[PREVIOUS_TIME], real(PREVIOUS_VALUE), time, value);
    } else if (fields[LACKS_PREVIOUS] != 0) {
      fields[FIRST_TIME] = time;
    } else {
      long entry = fields[ENTRY_TIME];
      addArea(entry, valueAt(entry, time, value), time, value);
      fields[FIRST_TIME] = entry;
    }
    fields[PREVIOUS_TIME] = time;
    real(PREVIOUS_VALUE, value);
    fields[LAST_TIME] = time;
  }

  private void addArea(long time, double value, long otherTime, double otherValue) {
    real(VALUE, real(VALUE) + (value + otherValue) * (double) Math.abs(otherTime - time) / 2);
  }

  private double valueAt(long at, long time, double value) {
    long previous = fields[PREVIOUS_TIME];
    return previous < time
        ? interpolate(at, previous, real(PREVIOUS_VALUE), time, value)
        : interpolate(at, time, value, previous, real(PREVIOUS_VALUE));
  }

  /** The value at a time on the line from one sample to a later one. */
  public static double interpolate(
      long at, long time, double value, long laterTime, double laterValue) {
    return value + (double) (at - time) * (laterValue - value) / (double) (laterTime - time);
  }

  /** The aggregate of the samples that were added, as Redis computes it and rules store it. */
  public double result() {
    return switch (aggregator) {
      case MIN -> real(MINIMUM);
      case RANGE -> real(VALUE) - real(MINIMUM);
      case MAX, SUM, COUNT, COUNTNAN, COUNTALL, FIRST, LAST -> real(VALUE);
      case AVG ->
          fields[IS_MEAN] != 0 || real(AVERAGED) == 0 ? real(VALUE) : real(VALUE) / real(AVERAGED);
      case VAR_P, VAR_S, STD_P, STD_S -> spread(variance());
      case TWA ->
          fields[FIRST_TIME] == fields[LAST_TIME]
              ? real(PREVIOUS_VALUE)
              : real(VALUE) / (double) Math.abs(fields[LAST_TIME] - fields[FIRST_TIME]);
    };
  }

  /** The square of (value - mean), expanded and averaged. */
  private double variance() {
    double count = (double) fields[SQUARED];
    double sum = real(VALUE);
    double mean = sum / count;
    return count == 0 ? 0 : (real(SQUARES) - 2 * sum * sum / count + mean * mean * count) / count;
  }

  /** Derives this aggregator's result from the population variance. */
  private double spread(double variance) {
    double count = (double) fields[SQUARED];
    double ofSample = count <= 1 ? 0 : variance * count / (count - 1);
    return switch (aggregator) {
      case VAR_S -> ofSample;
      case STD_S -> Math.sqrt(ofSample);
      case STD_P -> Math.sqrt(variance);
      default -> variance;
    };
  }

  /** As {@link #result}, but never impossible through rounding. Not for the state of a rule. */
  public double queryResult() {
    return switch (aggregator) {
      case AVG, TWA -> within(result(), real(LOWEST), real(HIGHEST));
      case VAR_P, VAR_S, STD_P, STD_S -> {
        double stable = real(DEVIATIONS) / (double) fields[SQUARED];
        boolean isClose = Math.abs(variance() - stable) < stable * VARIANCE_ERROR_MAX;
        yield isClose || !Double.isFinite(real(MEAN)) ? result() : spread(stable);
      }
      default -> result();
    };
  }

  /** The result of a rule's open bucket for a query: its variance is never negative. */
  public double openResult() {
    return switch (aggregator) {
      case VAR_P, VAR_S, STD_P, STD_S -> spread(Math.max(0, variance()));
      default -> result();
    };
  }

  /** Unlike {@link Math#clamp}, accepts any bounds and keeps the sign of a zero. */
  public static double within(double value, double low, double high) {
    return value < low ? low : value > high ? high : value;
  }

  /** Continues from the {@link #REDUCER_LONGS} values before {@code end}. */
  public void resumeReducer(Longs states, long end) {
    for (int i = 0; i < REDUCER_FIELDS.length; i++) {
      fields[REDUCER_FIELDS[i]] = states.get(end - REDUCER_LONGS + i);
    }
    hasSamples = states.get(end - 1) != 0;
  }

  public void storeReducer(Longs states, long end) {
    for (int i = 0; i < REDUCER_FIELDS.length; i++) {
      states.set(end - REDUCER_LONGS + i, fields[REDUCER_FIELDS[i]]);
    }
    states.set(end - 1, hasSamples ? 1 : 0);
  }

  /** Continues the open bucket of a rule. */
  public Accumulator resume(long rule) {
    aggregator = Rule.aggregator(rule);
    hasSamples = Memory.getLong(Rule.state(rule)) != 0;
    for (int i = 0; i < aggregator.fields.length(); i++) {
      fields[i] = Memory.getLong(Rule.state(rule) + (i + 1L) * Long.BYTES);
    }
    return this;
  }

  /** Makes this the state of a rule's open bucket. */
  public void store(long rule) {
    Memory.putLong(Rule.state(rule), hasSamples ? 1 : 0);
    for (int i = 0; i < aggregator.fields.length(); i++) {
      Memory.putLong(Rule.state(rule) + (i + 1L) * Long.BYTES, fields[i]);
    }
  }

  void save(ValueSink to) {
    ModuleRdb.writeUnsigned(to, hasSamples ? 1 : 0);
    for (int i = 0; i < aggregator.fields.length(); i++) {
      if (aggregator.fields.charAt(i) == 'd') {
        ModuleRdb.writeDouble(to, real(i));
      } else {
        ModuleRdb.writeUnsigned(to, fields[i]);
      }
    }
  }

  void load(boolean has, ValueSource from) throws IOException {
    hasSamples = has;
    for (int i = 0; i < aggregator.fields.length(); i++) {
      if (aggregator.fields.charAt(i) == 'd') {
        real(i, ModuleRdb.readDouble(from));
      } else {
        fields[i] = ModuleRdb.readUnsigned(from);
      }
    }
  }
}
