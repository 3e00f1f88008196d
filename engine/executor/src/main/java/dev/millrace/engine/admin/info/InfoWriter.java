package dev.millrace.engine.admin.info;

import dev.millrace.engine.config.ByteText;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Collects the lines of INFO.
 *
 * <p>Owned by: executor thread.
 */
public final class InfoWriter {
  private final StringBuilder text = new StringBuilder();
  private String library = "";

  /** Begins a reply to a client that has given its library this name. */
  void begin(String library) {
    this.library = library;
    text.setLength(0);
  }

  /** A framework appends its own name, as in {@code Lettuce(spring-data-redis_v4.0.0)}. */
  boolean isForLettuce() {
    return library.toLowerCase(Locale.ROOT).contains("lettuce");
  }

  void section(InfoSection section) {
    if (!text.isEmpty()) {
      text.append("\r\n");
    }
    text.append("# ").append(section.heading()).append("\r\n");
    section.write(this);
  }

  /** Writes an integer field. */
  public void field(String name, long value) {
    text.append(name).append(':').append(value).append("\r\n");
  }

  /** Writes a string field, one byte per char. The value may have been chosen by a client. */
  public void field(String name, String value) {
    text.append(name).append(':').append(ByteText.inOneLine(value)).append("\r\n");
  }

  /** Makes text that a script has chosen safe as a part of a field's name, as Redis does. */
  static String namePart(String text) {
    return ByteText.inOneLine(text).replace(':', '_').replace('#', '_');
  }

  /** Writes a boolean field as 1 or 0. */
  public void field(String name, boolean value) {
    field(name, value ? 1 : 0);
  }

  /** Writes a number with two decimal places. */
  public void decimal(String name, double value) {
    field(name, fixed(value, 2));
  }

  /** Writes a percentage with two decimal places. */
  public void percent(String name, long part, long whole) {
    field(name, fixed(whole == 0 ? 0 : part * 100.0 / whole, 2) + "%");
  }

  /** Writes a byte count and its {@code _human} companion field. */
  public void memory(String name, long bytes) {
    field(name, bytes);
    text.append(name);
    field("_human", human(bytes));
  }

  /** Formats a byte count in human-readable form, such as {@code 943.32K}. */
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
   * Formats a number with 1 to 6 decimal places, avoiding the slow {@code String.format} except in
   * rare cases.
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
