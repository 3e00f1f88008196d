package dev.millrace.engine.timeseries.store;

import java.util.List;
import java.util.Locale;

/** A function of the samples in a time bucket. */
public enum Aggregator {
  MIN(1, "dd"),
  MAX(2, "dd"),
  SUM(3, "d"),
  AVG(4, "ddu"),
  COUNT(5, "d"),
  FIRST(6, "du"),
  LAST(7, "d"),
  RANGE(8, "dd"),
  STD_P(9, "ddu"),
  STD_S(10, "ddu"),
  VAR_P(11, "ddu"),
  VAR_S(12, "ddu"),
  /** The time-weighted average, with linear interpolation between samples. */
  TWA(13, "duduuuuuuu"),
  COUNTNAN(14, "d"),
  COUNTALL(15, "d");

  public static final List<Aggregator> ALL = List.of(values());

  /** The name in TS.INFO and in the keys of {@code ts-compaction-policy}. */
  public final String title = name().replace('_', '.');

  /** The name in commands. */
  public final String word = title.toLowerCase(Locale.ROOT);

  /** The number in an RDB. */
  final int code;

  /** The fields of the {@link Accumulator} in an RDB: d for a double, u for an unsigned number. */
  final String fields;

  Aggregator(int code, String fields) {
    this.code = code;
    this.fields = fields;
  }

  /** Whether a sample with this value counts. */
  public boolean takes(double value) {
    return this == COUNTALL || Double.isNaN(value) == (this == COUNTNAN);
  }

  public boolean isCount() {
    return this == COUNT || this == COUNTNAN || this == COUNTALL;
  }
}
