package dev.millrace.tools.aof;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses user-entered times and durations, and formats times for the tools' output. */
public final class Moment {
  private static final DateTimeFormatter PRINTED =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);
  private static final Pattern UNIX = Pattern.compile("@?(\\d{1,14})(?:\\.(\\d{1,9}))?");
  private static final Pattern AMOUNT = Pattern.compile("\\G\\s*(\\d{1,6}|an?(?=\\s))\\s*([a-z]+)");

  private static final Pattern WALL_CLOCK =
      Pattern.compile(
          "(?i)(?:(\\d{4}-\\d\\d-\\d\\d)|(?:[a-z]{3}, )?(\\d{1,2} [a-z]{3} \\d{4}))?[T ]?(?:(\\d{1,2}):(\\d\\d)(?::(\\d\\d)(?:[.,](\\d{1,9}))?)?)? ?(z|utc|gmt|[+-]\\d\\d(?::?\\d\\d)?|[a-z]+/[a-z_/-]+)?");
  private static final DateTimeFormatter DAY_MONTH_YEAR =
      new DateTimeFormatterBuilder()
          .parseCaseInsensitive()
          .appendPattern("d MMM uuuu")
          .toFormatter(Locale.ENGLISH)
          .withResolverStyle(ResolverStyle.STRICT);

  /**
   * A time as a browser shows it in US English. Other locales put the day first, without AM or PM.
   */
  private static final DateTimeFormatter BROWSER =
      DateTimeFormatter.ofPattern("M/d/uuuu[,] h:mm[:ss] a", Locale.US)
          .withResolverStyle(ResolverStyle.STRICT);

  private static final int SECONDS_DIGITS_MAX = 11;

  private Moment() {}

  /**
   * Formats Unix milliseconds as local time. The value 0 means unknown and is shown as {@code -}.
   */
  public static String of(long millis) {
    return millis == 0
        ? "-"
        : PRINTED.format(Instant.ofEpochMilli(millis).atZone(ZoneId.systemDefault()));
  }

  static boolean isNow(String typed) {
    return typed.strip().equalsIgnoreCase("now");
  }

  /** Whether the text is a time such as "now" or "5 seconds ago". */
  public static boolean isRelative(String typed) {
    String text = typed.strip().toLowerCase(Locale.ROOT);
    return isNow(text) || (!WALL_CLOCK.matcher(text).matches() && AMOUNT.matcher(text).lookingAt());
  }

  public static long lastMillisOf(String text) {
    return lastMillisOf(text, ZonedDateTime.now(ZoneId.systemDefault()));
  }

  /**
   * Parses a time to Unix milliseconds. A time in whole seconds includes that entire second, so
   * 18:30:00 means 18:30:00.999.
   *
   * @throws DateTimeException if the time is invalid or ambiguous
   */
  static long lastMillisOf(String typed, ZonedDateTime now) {
    String text = typed.replaceAll("\\h", " ").strip();
    if (isNow(text)) {
      return now.toInstant().toEpochMilli();
    }
    if (text.matches(".*/.* [AP]M")) {
      text = PRINTED.format(LocalDateTime.parse(text, BROWSER));
    }
    Matcher unix = UNIX.matcher(text);
    if (unix.matches()) {
      long number = Long.parseLong(unix.group(1));
      return unix.group(1).length() > SECONDS_DIGITS_MAX
          ? number
          : number * 1000 + millis(unix.group(2));
    }

    Matcher wall = WALL_CLOCK.matcher(text);
    if (isRelative(text)) {
      return now.minus(duration(text.replaceFirst("(?i) ago$", ""))).toInstant().toEpochMilli();
    }
    if (!wall.matches()
        || (wall.group(1) == null && wall.group(2) == null && wall.group(3) == null)) {
      throw new DateTimeException("unknown form");
    }
    ZoneId zone =
        wall.group(7) == null
            ? now.getZone()
            : ZoneId.of(
                wall.group(7).contains("/")
                    ? wall.group(7)
                    : wall.group(7).toUpperCase(Locale.ROOT));
    LocalDate day =
        wall.group(1) != null
            ? LocalDate.parse(wall.group(1))
            : wall.group(2) != null
                ? LocalDate.parse(wall.group(2), DAY_MONTH_YEAR)
                : now.withZoneSameInstant(zone).toLocalDate();
    LocalDateTime local =
        day.atTime(number(wall.group(3)), number(wall.group(4)), number(wall.group(5)));
    List<ZoneOffset> offsets = zone.getRules().getValidOffsets(local);
    if (offsets.size() != 1) {
      throw new DateTimeException("daylight saving time skips or repeats it; add a zone offset");
    }
    return local.toEpochSecond(offsets.getFirst()) * 1000 + millis(wall.group(6));
  }

  private static int number(@Nullable String digits) {
    return digits == null ? 0 : Integer.parseInt(digits);
  }

  private static int millis(@Nullable String fraction) {
    return fraction == null ? 999 : Integer.parseInt((fraction + "00").substring(0, 3));
  }

  /**
   * Parses {@code 7d}, {@code 1h30m} or {@code 10 minutes}.
   *
   * @throws DateTimeException when it is something else
   */
  public static Duration duration(String typed) {
    if (typed.matches(".*\\d\\s*M(?![a-zA-Z]).*")) {
      throw new DateTimeException("M could mean minutes or months; write 10m or 30d");
    }
    String text = typed.strip().toLowerCase(Locale.ROOT);
    Matcher amount = AMOUNT.matcher(text);
    Duration sum = Duration.ZERO;
    int end = 0;
    while (amount.find()) {
      long count = amount.group(1).startsWith("a") ? 1 : Long.parseLong(amount.group(1));
      sum =
          sum.plus(
              switch (amount.group(2)) {
                case "s", "sec", "secs", "second", "seconds" -> Duration.ofSeconds(count);
                case "m", "min", "mins", "minute", "minutes" -> Duration.ofMinutes(count);
                case "h", "hour", "hours" -> Duration.ofHours(count);
                case "d", "day", "days" -> Duration.ofDays(count);
                case "w", "week", "weeks" -> Duration.ofDays(7 * count);
                default -> throw new DateTimeException("unknown unit '" + amount.group(2) + "'");
              });
      end = amount.end();
    }
    if (end == 0 || end < text.length()) {
      throw new DateTimeException("expected a duration such as 90s, 10m, 12h or 7d");
    }
    return sum;
  }
}
