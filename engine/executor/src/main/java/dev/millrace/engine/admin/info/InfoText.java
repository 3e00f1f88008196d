package dev.millrace.engine.admin.info;

import java.util.Locale;
import java.util.regex.Pattern;

/** Turns values into text for INFO, replies and the server log. */
public final class InfoText {
  private static final Pattern UNPRINTABLE = Pattern.compile("[^!-~]|[,=]");

  private InfoText() {}

  /** An enum constant in lower case with hyphens, such as {@code from-log}. */
  public static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Replaces with {@code ?} each character that would break a field or line in INFO or the server
   * log. Valid host names and IP addresses are unaffected.
   */
  public static String printable(String address) {
    return UNPRINTABLE.matcher(address).replaceAll("?");
  }
}
