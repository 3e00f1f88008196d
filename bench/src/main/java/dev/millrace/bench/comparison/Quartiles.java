package dev.millrace.bench.comparison;

import java.util.Locale;
import java.util.stream.DoubleStream;

/** The median and interquartile range of a set of values. */
public record Quartiles(double lower, double median, double upper) {
  /**
   * Computes the quartiles of at least one value. A quartile that falls between two values is
   * interpolated.
   */
  public static Quartiles of(DoubleStream values) {
    double[] sorted = values.sorted().toArray();
    return new Quartiles(at(sorted, 0.25), at(sorted, 0.5), at(sorted, 0.75));
  }

  private static double at(double[] sorted, double fraction) {
    double position = fraction * (sorted.length - 1);
    double below = sorted[(int) Math.floor(position)];
    double above = sorted[(int) Math.ceil(position)];
    return below + (above - below) * (position - Math.floor(position));
  }

  public String markdown() {
    return String.format(Locale.ROOT, "**%.2f** (%.2f–%.2f)", median, lower, upper);
  }
}
