package dev.millrace.tools.store;

import dev.millrace.tools.store.s3.S3Options;
import dev.millrace.tools.store.s3.S3Store;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * The command-line options for opening a bucket, which all tools share. The AWS SDK is loaded only
 * when {@link #open} is called.
 */
public final class StoreOptions {
  @Mixin private final S3Options s3 = new S3Options();

  @Option(
      names = "--limit-rate",
      paramLabel = "SIZE",
      converter = RateText.class,
      description = "The most bytes per second to and from the bucket, on average, such as 20mb.")
  private long bytesPerSecond = Long.MAX_VALUE;

  private final RequestCounts counts = new RequestCounts();

  /** Opens a bucket. It sends no request. */
  public ObjectStore open(BucketAddress address) throws IOException {
    return open(address, System.getenv());
  }

  ObjectStore open(BucketAddress address, Map<String, String> environment) throws IOException {
    return new RetryingStore(
        S3Store.open(address, s3, environment),
        s3.timeout().dividedBy(2),
        new StoreBandwidth(bytesPerSecond),
        counts);
  }

  /** Returns the request counters shared by all stores opened with these options. */
  public RequestCounts counts() {
    return counts;
  }

  /**
   * Parses a rate with the units of redis.conf. A unit is required, because a user who types just
   * {@code 20} is unlikely to mean 20 bytes per second.
   */
  static final class RateText implements ITypeConverter<Long> {
    private static final Pattern RATE = Pattern.compile("([1-9]\\d{0,8})([kmg])(b?)(?:/s)?");

    @Override
    public Long convert(String text) {
      Matcher rate = RATE.matcher(text.toLowerCase(Locale.ROOT));
      if (!rate.matches()) {
        throw new TypeConversionException("expected bytes per second, such as 500kb or 20mb");
      }
      long unit =
          Math.powExact(rate.group(3).isEmpty() ? 1000L : 1024L, "kmg".indexOf(rate.group(2)) + 1);
      return Long.parseLong(rate.group(1)) * unit;
    }
  }
}
