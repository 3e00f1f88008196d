package dev.millrace.engine.timeseries;

import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.DuplicatePolicy;
import dev.millrace.engine.timeseries.store.Encoding;
import dev.millrace.engine.timeseries.store.Series;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The options of a new series that its command does not give.
 *
 * @param rules those of a series that TS.ADD, TS.INCRBY or TS.DECRBY creates
 */
record Defaults(
    long retention,
    int chunkSize,
    Encoding encoding,
    DuplicatePolicy policy,
    long ignoreTime,
    double ignoreValue,
    List<DefaultRule> rules) {
  static final String BAD_CHUNK_SIZE =
      "CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]";

  private static final Pattern DURATION = Pattern.compile("(\\d{1,18})([msMhd])");

  /** The directives, each with its initial value as Redis shows it. */
  enum Setting {
    RETENTION_POLICY("0"),
    CHUNK_SIZE_BYTES("4096"),
    ENCODING("compressed"),
    DUPLICATE_POLICY("block"),
    IGNORE_MAX_TIME_DIFF("0"),
    IGNORE_MAX_VAL_DIFF("0.000000"),
    COMPACTION_POLICY("");

    final String directive = "ts-" + name().toLowerCase(Locale.ROOT).replace('_', '-');
    final String initial;

    Setting(String initial) {
      this.initial = initial;
    }

    /** Validates a value, and returns it as CONFIG GET shows it. */
    String accept(String text) throws ConfigException {
      Defaults _ = of(setting -> setting == this ? text : setting.initial);
      return this == COMPACTION_POLICY ? text : text.toLowerCase(Locale.ROOT).strip();
    }
  }

  /** One rule of {@code ts-compaction-policy}, with the retention of its destination. */
  record DefaultRule(Aggregator aggregator, long duration, long retention, long alignment) {
    /** What the destination's key adds to the source's. */
    String suffix() {
      return "_" + aggregator.title + "_" + duration + (alignment == 0 ? "" : "_" + alignment);
    }
  }

  static Defaults of(Function<Setting, String> texts) throws ConfigException {
    long chunkSize =
        number(texts.apply(Setting.CHUNK_SIZE_BYTES), Series.CHUNK_SIZE_MIN, Series.CHUNK_SIZE_MAX);
    if (chunkSize % Long.BYTES != 0) {
      throw new ConfigException("TSDB: " + BAD_CHUNK_SIZE);
    }
    return new Defaults(
        number(texts.apply(Setting.RETENTION_POLICY), 0, Long.MAX_VALUE),
        (int) chunkSize,
        choice(texts.apply(Setting.ENCODING), EnumSet.allOf(Encoding.class), "encoding"),
        choice(
            texts.apply(Setting.DUPLICATE_POLICY),
            EnumSet.complementOf(EnumSet.of(DuplicatePolicy.UNSET)),
            "duplicate policy"),
        number(texts.apply(Setting.IGNORE_MAX_TIME_DIFF), 0, Long.MAX_VALUE),
        difference(texts.apply(Setting.IGNORE_MAX_VAL_DIFF)),
        rules(texts.apply(Setting.COMPACTION_POLICY)));
  }

  private static long number(String text, long min, long max) throws ConfigException {
    try {
      long value = Long.parseLong(text);
      if (value < min || value > max) {
        throw new ConfigException("argument must be between " + min + " and " + max + " inclusive");
      }
      return value;
    } catch (NumberFormatException _) {
      throw new ConfigException("argument couldn't be parsed into an integer");
    }
  }

  private static double difference(String text) throws ConfigException {
    if (!text.matches("\\+?(\\d+(\\.\\d*)?|\\.\\d+)([eE][-+]?\\d+)?")
        || Double.isInfinite(Double.parseDouble(text))) {
      throw new ConfigException("argument must be a non-negative number");
    }
    return Double.parseDouble(text);
  }

  private static <E extends Enum<E>> E choice(String text, Set<E> choices, String what)
      throws ConfigException {
    return choices.stream()
        .filter(each -> each.name().equalsIgnoreCase(text))
        .findAny()
        .orElseThrow(() -> new ConfigException("Invalid " + what + ": " + text));
  }

  private static List<DefaultRule> rules(String policy) throws ConfigException {
    try {
      return Stream.of(policy.split(";", -1))
          .filter(rule -> !rule.isEmpty())
          .map(Defaults::rule)
          .toList();
    } catch (IllegalArgumentException | ArithmeticException _) {
      throw new ConfigException("Invalid compaction policy: " + policy);
    }
  }

  /** Drops a rule's empty fields, and gives a zero its unit. */
  static String strictRule(String text) {
    return Stream.of(text.split(":", -1))
        .filter(field -> !field.isEmpty())
        .map(field -> field.matches("0+") ? "0m" : field)
        .collect(Collectors.joining(":"));
  }

  private static DefaultRule rule(String text) {
    String[] parts = strictRule(text).split(":", -1);
    if (parts.length < 3 || parts.length > 4 || millis(parts[1]) == 0) {
      throw new IllegalArgumentException(text);
    }
    return new DefaultRule(
        Aggregator.valueOf(parts[0].toUpperCase(Locale.ROOT).replace('.', '_')),
        millis(parts[1]),
        millis(parts[2]),
        parts.length == 4 ? millis(parts[3]) : 0);
  }

  private static long millis(String text) {
    Matcher duration = DURATION.matcher(text);
    if (!duration.matches()) {
      throw new IllegalArgumentException(text);
    }
    long unit =
        switch (duration.group(2)) {
          case "m" -> 1;
          case "s" -> 1000;
          case "M" -> 60_000;
          case "h" -> 3_600_000;
          default -> 86_400_000;
        };
    return Math.multiplyExact(Long.parseLong(duration.group(1)), unit);
  }
}
