package dev.millrace.engine.web;

import dev.millrace.engine.config.ByteText;
import java.util.List;
import java.util.Locale;

/** Formats values for the text of a {@link Finding}, as the status page formats its figures. */
final class Wording {
  private static final List<String> BYTE_UNITS = List.of("B", "KB", "MB", "GB", "TB", "PB");

  private Wording() {}

  static String bytes(double bytes) {
    int unit = 0;
    double scaled = bytes;
    for (; scaled >= 999.5 && unit < BYTE_UNITS.size() - 1; unit++) {
      scaled /= 1000;
    }
    String number = String.format(Locale.ROOT, scaled < 100 ? "%.1f" : "%.0f", scaled);
    return number.replace(".0", "") + " " + BYTE_UNITS.get(unit);
  }

  static String duration(double seconds) {
    long whole = (long) seconds;
    if (whole >= 2 * 86_400) {
      return whole / 86_400 + " days";
    } else if (whole >= 2 * 3600) {
      return whole / 3600 + " h";
    }
    return whole >= 2 * 60 ? whole / 60 + " min" : whole + " s";
  }

  static String address(String host, String port) {
    return DisplayName.of((host.contains(":") ? "[" + host + "]" : host) + ":" + port);
  }

  static String address(InfoReply line) {
    return address(line.text("ip"), line.text("port"));
  }

  static String address(Reply instance) {
    return address(instance.get("ip").text(), instance.get("port").text());
  }

  /** A reason from elsewhere, which may lack its full stop. */
  static String sentence(String reason) {
    String text = ByteText.readable(reason);
    return text.endsWith(".") ? text : text + ".";
  }
}
