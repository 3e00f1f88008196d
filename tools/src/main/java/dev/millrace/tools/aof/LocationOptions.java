package dev.millrace.tools.aof;

import dev.millrace.tools.bucket.Bucket;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.bucket.Transfers;
import dev.millrace.tools.store.BucketAddress;
import dev.millrace.tools.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of every command that takes a directory or {@code s3://bucket/prefix}. */
public final class LocationOptions {
  /** The suffix for the help text of a location parameter. */
  public static final String OR_BUCKET = " Or a backup in a bucket, as s3://BUCKET/PREFIX.";

  private static final Pattern BRANCH = Pattern.compile("(.*)#(\\d{1,18})");

  @Mixin private final StoreOptions store = new StoreOptions();

  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      description =
          "Where data on its way to or from a bucket is kept (default: ${DEFAULT-VALUE}).")
  private Path workDirectory = Path.of(System.getProperty("java.io.tmpdir"));

  /** The options for connecting to the object store. */
  public StoreOptions store() {
    return store;
  }

  /** Where temporary files go. */
  public Path workDirectory() {
    return workDirectory;
  }

  /**
   * Opens a path or URL for a single pass over the data. For a bucket, older downloads are not
   * kept.
   */
  public Location open(String text) throws IOException {
    return open(text, new Downloads(Downloads.Mode.LATEST, workDirectory, _ -> {}));
  }

  /** Opens a path or URL. {@code downloads} is used only for a bucket URL. */
  public Location open(String text, Downloads downloads) throws IOException {
    Matcher branch = BRANCH.matcher(text);
    Optional<BucketAddress> address =
        BucketAddress.parse(branch.matches() ? branch.group(1) : text);
    if (address.isEmpty()) {
      return new DirectoryLocation(Path.of(text));
    }
    return new BucketLocation(
        new Bucket(store.open(address.get()), Transfers.inParallel()),
        downloads,
        branch.matches() ? branch.group(2) : "");
  }
}
