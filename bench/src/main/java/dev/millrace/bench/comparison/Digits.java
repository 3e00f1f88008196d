package dev.millrace.bench.comparison;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/** Rounds measurements to at most three significant digits, because no run repeats a fourth. */
public final class Digits {
  private static final MathContext SIGNIFICANT = new MathContext(3);

  private Digits() {}

  /** The value that {@link #text} shows. */
  public static double rounded(double value, int decimalsMax) {
    return Double.isFinite(value) ? decimal(value, decimalsMax).doubleValue() : value;
  }

  /** A dash stands for a figure that does not exist, such as a ratio to zero. */
  public static String text(double value, int decimalsMax) {
    if (!Double.isFinite(value)) {
      return "–";
    }
    BigDecimal shown = decimal(value, decimalsMax);
    return Markdown.format("%,." + Math.max(0, shown.scale()) + "f", shown);
  }

  private static BigDecimal decimal(double value, int decimalsMax) {
    return BigDecimal.valueOf(value).setScale(decimalsMax, RoundingMode.HALF_UP).round(SIGNIFICANT);
  }
}
