package dev.millrace.engine.admin.info;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Collects the lines of INFO.
 *
 * <p>Owned by: executor thread.
 */
public final class InfoWriter {
  private final StringBuilder text = new StringBuilder();

  void clear() {
    text.setLength(0);
  }

  void section(InfoSection section) {
    if (!text.isEmpty()) {
      text.append("\r\n");
    }
    text.append("# ").append(section.heading()).append("\r\n");
    section.write(this);
  }

  /** A number. */
  public void field(String name, long value) {
    text.append(name).append(':').append(value).append("\r\n");
  }

  /** A text; its chars are bytes. */
  public void field(String name, String value) {
    text.append(name).append(':').append(value).append("\r\n");
  }

  /** A yes or no as 1 or 0. */
  public void field(String name, boolean value) {
    field(name, value ? 1 : 0);
  }

  /** A number with two digits after the point. */
  public void decimal(String name, double value) {
    field(name, fixed(value, 2));
  }

  /** A percentage with two digits after the point. */
  public void percent(String name, long part, long whole) {
    field(name, fixed(whole == 0 ? 0 : part * 100.0 / whole, 2) + "%");
  }

  /** Bytes, and in a second field the same for people. */
  public void memory(String name, long bytes) {
    field(name, bytes);
    text.append(name);
    field("_human", human(bytes));
  }

  /** Bytes as people read them: {@code 943.32K}. */
  public static String human(long bytes) {
    String units = "KMGTP";
    if (bytes < 1024) {
      return bytes + "B";
    }
    double amount = bytes;
    int unit = -1;
    while (amount >= 1024 && unit < units.length() - 1) {
      amount /= 1024;
      unit++;
    }
    return fixed(amount, 2) + units.charAt(unit);
  }

  /**
   * A number with 1 to 6 digits after the point. Only rare cases need the slow {@code
   * String.format}.
   */
  static String fixed(double value, int digits) {
    long unit = Math.powExact(10L, digits);
    long units = Math.round(value * unit);
    boolean isNearTie = Math.abs(value * unit - (double) units) > 0.4999;
    if (isNearTie || !(value >= 0 && units < 1L << 36)) {
      return String.format(Locale.ROOT, "%." + digits + "f", value);
    }
    return units / unit + "." + Long.toString(unit + units % unit).substring(1);
  }

  /** The lines so far. */
  @Override
  public String toString() {
    return text.toString();
  }

  byte[] bytes() {
    return text.toString().getBytes(StandardCharsets.ISO_8859_1);
  }
}
