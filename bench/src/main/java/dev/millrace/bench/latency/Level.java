package dev.millrace.bench.latency;

import static dev.millrace.bench.comparison.Markdown.format;

import java.math.BigDecimal;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A load level given in {@code --loads}. */
record Level(double amount, Unit unit) {
  /** The unit of {@code amount}. */
  enum Unit {
    PER_SECOND,
    /**
     * A percentage, where 100 % is the maximum (closed-loop) throughput of the fastest reference
     * server.
     */
    PERCENT
  }

  private static final Pattern SYNTAX = Pattern.compile("([0-9]{1,8}(?:\\.[0-9]+)?)(%?)");

  /** Reads {@code idle}, {@code 1000} or {@code 45%}. */
  static Level parse(String text) {
    Matcher number = SYNTAX.matcher(text.equals("idle") ? "0" : text);
    if (!number.matches()) {
      throw new IllegalArgumentException(
          "--loads: '" + text + "' is not idle, requests per second, or a percentage such as 45%");
    }
    return new Level(
        Double.parseDouble(number.group(1)),
        number.group(2).isEmpty() ? Unit.PER_SECOND : Unit.PERCENT);
  }

  boolean isIdle() {
    return amount == 0;
  }

  double perSecond(double peerMaximum) {
    return unit == Unit.PERCENT ? peerMaximum * amount / 100 : amount;
  }

  /**
   * Formats this load level as a percentage, such as {@code 45 %}. Returns an empty string if the
   * level was given in requests per second.
   */
  String share() {
    return unit == Unit.PERCENT
        ? BigDecimal.valueOf(amount).stripTrailingZeros().toPlainString() + " %"
        : "";
  }

  String rate(double peerMaximum) {
    return isIdle() ? "idle" : format("%,.0f/s", perSecond(peerMaximum));
  }

  String title(double peerMaximum) {
    return unit == Unit.PERCENT ? share() + ": " + rate(peerMaximum) : rate(peerMaximum);
  }
}
