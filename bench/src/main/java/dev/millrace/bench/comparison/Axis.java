package dev.millrace.bench.comparison;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The vertical axis of a chart. The ticks are round numbers, and all values lie between the first
 * and last tick.
 */
public record Axis(Scale scale, List<Double> ticks) {
  /** How values map to heights. */
  public enum Scale {
    LINEAR,
    LOGARITHMIC
  }

  private static final int INTERVALS_MAX = 6;
  private static final int LOGARITHMIC_TICKS_MAX = 11;

  /** A linear axis that starts at zero. */
  public static Axis linear(double largest) {
    double step =
        roundNumbers(1, 2, 5).stream()
            .filter(each -> each * INTERVALS_MAX >= largest)
            .findFirst()
            .orElseThrow();
    int intervals = Math.max(1, (int) Math.ceil(largest / step));
    return new Axis(
        Scale.LINEAR, IntStream.rangeClosed(0, intervals).mapToObj(i -> i * step).toList());
  }

  /** Creates a logarithmic axis. All values must be at least 1. */
  public static Axis logarithmic(double smallest, double largest) {
    List<Double> fine = enclosing(roundNumbers(1, 2, 5), smallest, largest);
    return new Axis(
        Scale.LOGARITHMIC,
        fine.size() <= LOGARITHMIC_TICKS_MAX
            ? fine
            : enclosing(roundNumbers(1), smallest, largest));
  }

  private static List<Double> enclosing(List<Double> numbers, double smallest, double largest) {
    int first = Math.max(0, (int) numbers.stream().filter(each -> each <= smallest).count() - 1);
    int last = (int) numbers.stream().filter(each -> each < largest).count();
    return numbers.subList(first, Math.max(last, first + 1) + 1);
  }

  /**
   * Returns each digit multiplied by each power of ten, in ascending order: for example 1, 2, 5,
   * 10, 20, 50.
   */
  private static List<Double> roundNumbers(int... digits) {
    List<Double> numbers = new ArrayList<>();
    for (long power = 1; power < Long.MAX_VALUE / 10; power *= 10) {
      for (int digit : digits) {
        numbers.add((double) digit * power);
      }
    }
    return numbers;
  }

  /**
   * Returns the relative position of a value on the axis, from 0 at the first tick to 1 at the
   * last.
   */
  public double height(double value) {
    double bottom = scaled(ticks.getFirst());
    return (scaled(value) - bottom) / (scaled(ticks.getLast()) - bottom);
  }

  private double scaled(double value) {
    return scale == Scale.LINEAR ? value : Math.log(Math.max(1, value));
  }
}
