package dev.millrace.tools.store;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An address of the form {@code s3://bucket/prefix}.
 *
 * @param bucket the bucket's name
 * @param prefix the key prefix. Unless it is empty, it ends with exactly one slash
 */
public record BucketAddress(String bucket, String prefix) {
  private static final Pattern URL = Pattern.compile("(?s)\\s*([A-Za-z][A-Za-z0-9+]+):(/+)(.*)");
  private static final Pattern BUCKET = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{1,254}");

  /**
   * Parses a command-line argument that may be a directory or a bucket. Error messages do not quote
   * the argument, because it may contain a secret.
   *
   * @return empty for a local path
   * @throws IOException if the argument is a URL but not a bucket address. Treating it as a path
   *     would create a directory such as {@code https:}
   */
  public static Optional<BucketAddress> parse(String text) throws IOException {
    Matcher url = URL.matcher(text);
    if (!url.matches()) {
      return Optional.empty();
    }
    String scheme = url.group(1).toLowerCase(Locale.ROOT);
    if (!scheme.equals("s3")) {
      throw new IOException(
          scheme
              + ":// is not a backup location. Give a directory or s3://BUCKET/PREFIX, and the store's URL by --endpoint");
    }
    List<String> parts =
        Arrays.stream(url.group(3).strip().split("/")).filter(part -> !part.isEmpty()).toList();
    if (text.contains("?") || text.contains("#")) {
      throw new IOException("s3://BUCKET/PREFIX cannot contain ? or #");
    }
    if (parts.isEmpty() || !BUCKET.matcher(parts.getFirst()).matches()) {
      throw new IOException(
          "expected s3://BUCKET/PREFIX, without host, credentials or options. Give the store's URL by --endpoint, and keys by AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
    if (parts.contains(".") || parts.contains("..")) {
      throw new IOException(
          "the prefix in s3://BUCKET/PREFIX cannot contain . or .. between slashes");
    }
    String prefix = String.join("/", parts.subList(1, parts.size()));
    return Optional.of(new BucketAddress(parts.getFirst(), prefix.isEmpty() ? "" : prefix + "/"));
  }

  /** Whether the text is a URL of any scheme, and so not a local path. */
  public static boolean isUrl(String text) {
    return URL.matcher(text).matches();
  }

  @Override
  public String toString() {
    return "s3://" + bucket + "/" + prefix;
  }
}
