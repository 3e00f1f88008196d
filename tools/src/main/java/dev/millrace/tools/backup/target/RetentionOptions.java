package dev.millrace.tools.backup.target;

import dev.millrace.tools.aof.Moment;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * The options of {@code backup} that control when a new base snapshot is taken and how much data is
 * kept.
 */
public final class RetentionOptions {
  private static final long STREAM_BYTES_MIN = 64L << 20;
  private static final Pattern SIZE = Pattern.compile("(\\d{1,12})(?:([kmgt])(b?))?");

  @Option(
      names = "--keep-for",
      paramLabel = "DURATION",
      converter = DurationText.class,
      description =
          "Prune what is not needed to restore any time in this period, such as 7d. Default: keep everything.")
  private @Nullable Duration keepFor;

  @Option(
      names = "--keep-size",
      paramLabel = "SIZE",
      converter = SizeText.class,
      description =
          "Prune the oldest data beyond this size per shard, such as 50gb. The newest base and the stream after it are always kept.")
  private long keepBytes = Long.MAX_VALUE;

  @Option(
      names = "--base-every",
      paramLabel = "DURATION",
      converter = DurationText.class,
      description =
          "Take a new base at least this often (default: 1d). One is also taken when the stream since the last has outgrown it.")
  private Duration baseEvery = Duration.ofDays(1);

  boolean hasLimit() {
    return keepFor != null || keepBytes < Long.MAX_VALUE;
  }

  boolean isExceeded(long ageMillis, long bytes) {
    return bytes > keepBytes || (keepFor != null && ageMillis > keepFor.toMillis());
  }

  /**
   * Whether to take a new base snapshot: the last one is too old, or replaying the stream since
   * then would cost more than loading a snapshot. None is due if nothing was written.
   */
  public boolean isBaseDue(long baseBytes, long baseAgeMillis, long streamBytes) {
    long ageMax =
        Math.min(baseEvery.toMillis(), keepFor == null ? Long.MAX_VALUE : keepFor.toMillis() / 2);
    return streamBytes > 0
        && (baseAgeMillis >= ageMax
            || streamBytes >= Math.max(baseBytes, Math.min(STREAM_BYTES_MIN, keepBytes / 4)));
  }

  /** Reads a duration. */
  public static final class DurationText implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      try {
        return Moment.duration(text);
      } catch (DateTimeException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }

  /** Parses a size with the units of redis.conf. A small number without a unit is rejected. */
  static final class SizeText implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      Matcher size = SIZE.matcher(text.toLowerCase(Locale.ROOT));
      if (!size.matches() || (size.group(2) == null && Long.parseLong(size.group(1)) < 1 << 20)) {
        throw new TypeConversionException("expected a size such as 500mb or 50gb");
      }
      double unit =
          size.group(2) == null
              ? 1
              : Math.pow(size.group(3).isEmpty() ? 1000 : 1024, "kmgt".indexOf(size.group(2)) + 1);
      return (long) (Long.parseLong(size.group(1)) * unit);
    }
  }
}
