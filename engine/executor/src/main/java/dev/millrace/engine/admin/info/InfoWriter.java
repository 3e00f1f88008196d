package dev.millrace.engine.admin.info;

import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.protocol.ReplyWriter;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Collects the lines of INFO.
 *
 * <p>Owned by: executor thread.
 */
public final class InfoWriter {
  private final TextBuffer text = new TextBuffer();
  private String library = "";

  /** Begins a reply to a client that has given its library this name. */
  void begin(String library) {
    this.library = library;
    text.clear();
  }

  /** A framework appends its own name, as in {@code Lettuce(spring-data-redis_v4.0.0)}. */
  boolean isForLettuce() {
    return library.toLowerCase(Locale.ROOT).contains("lettuce");
  }

  void section(InfoSection section) {
    if (text.length() > 0) {
      endLine();
    }
    text.add("# ").add(section.heading());
    endLine();
    section.write(this);
  }

  /** Writes an integer field. */
  public void field(String name, long value) {
    text.add(name).add(':').add(value);
    endLine();
  }

  /** Writes a string field, one byte per char. The value may have been chosen by a client. */
  public void field(String name, String value) {
    text.add(name).add(':').add(ByteText.isPrintable(value) ? value : inOneLine(value));
    endLine();
  }

  /** A char that is not a byte becomes a question mark, because its low byte may end a line. */
  private static String inOneLine(String value) {
    byte[] bytes = ByteText.inOneLine(value).getBytes(StandardCharsets.ISO_8859_1);
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  /** Makes text that a script has chosen safe as a part of a field's name, as Redis does. */
  static String namePart(String text) {
    return inOneLine(text).replace(':', '_').replace('#', '_');
  }

  /** Writes a boolean field as 1 or 0. */
  public void field(String name, boolean value) {
    field(name, value ? 1 : 0);
  }

  /** Writes a number with two decimal places. */
  public void decimal(String name, double value) {
    text.add(name).add(':').addFixed(value, 2);
    endLine();
  }

  /** Writes microseconds as seconds. */
  void seconds(String name, long micros) {
    text.add(name).add(':').addFixed(micros / 1e6, 6);
    endLine();
  }

  /** Writes a percentage with two decimal places. */
  public void percent(String name, long part, long whole) {
    text.add(name).add(':').addFixed(whole == 0 ? 0 : part * 100.0 / whole, 2).add('%');
    endLine();
  }

  /** Writes a byte count and its {@code _human} companion field. */
  public void memory(String name, long bytes) {
    field(name, bytes);
    text.add(name).add("_human:").addHuman(bytes);
    endLine();
  }

  private void endLine() {
    text.add('\r').add('\n');
  }

  /** Formats a byte count in human-readable form, such as {@code 943.32K}. */
  public static String human(long bytes) {
    return new TextBuffer().addHuman(bytes).toString();
  }

  /** Formats a number with 1 to 6 decimal places. */
  static String fixed(double value, int digits) {
    return new TextBuffer().addFixed(value, digits).toString();
  }

  /** The lines so far. */
  @Override
  public String toString() {
    return text.toString();
  }

  void writeTo(ReplyWriter reply) {
    reply.verbatim("txt", text.array(), text.length());
  }
}
