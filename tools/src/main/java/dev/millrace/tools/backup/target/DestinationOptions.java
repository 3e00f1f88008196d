package dev.millrace.tools.backup.target;

import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.bucket.Bucket;
import dev.millrace.tools.bucket.Transfers;
import dev.millrace.tools.store.BucketAddress;
import dev.millrace.tools.store.ConditionProbe;
import dev.millrace.tools.store.ObjectStore;
import dev.millrace.tools.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of the commands that write a backup to a directory or a bucket. */
public final class DestinationOptions {
  private static final long SPOOL_BYTES_MAX = 4 * BranchWriter.SEGMENT_BYTES;

  @Option(
      names = "--upload-every",
      paramLabel = "DURATION",
      converter = RetentionOptions.DurationText.class,
      description = "How often the newest writes are uploaded to a bucket (default: 10s).")
  private Duration uploadEvery = Duration.ofSeconds(10);

  @Option(
      names = "--delete-after",
      paramLabel = "DURATION",
      converter = RetentionOptions.DurationText.class,
      description =
          "How long pruned objects stay in a bucket, so that running restores can finish (default: 1h).")
  private Duration deleteAfter = Duration.ofHours(1);

  @Option(
      names = "--single-writer",
      description =
          "Accept a store without conditional writes. A second writer can then corrupt the backup.")
  private boolean singleWriter;

  @Mixin private final LocationOptions location = new LocationOptions();

  public StoreOptions store() {
    return location.store();
  }

  /** Opens the destination at a path or URL, without acquiring write access. */
  public Destination open(String text, Consumer<String> report) throws IOException {
    Optional<BucketAddress> address = BucketAddress.parse(text);
    if (address.isEmpty()) {
      return DirectoryDestination.open(Path.of(text));
    }
    if (uploadEvery.isZero()) {
      throw new IOException("--upload-every must be at least 1s");
    }
    ObjectStore store = store().open(address.get());
    BucketDestination destination =
        new BucketDestination(
            new Bucket(store, "", Transfers.inParallel(), !singleWriter),
            new BucketSettings(
                uploadEvery,
                deleteAfter,
                location.workDirectory(),
                SPOOL_BYTES_MAX,
                InstantSource.system(),
                new SecureRandom()),
            report);
    try {
      if (!singleWriter) {
        ConditionProbe.require(store);
      }

      return destination;
    } catch (IOException | RuntimeException e) {
      destination.close();
      throw e;
    }
  }
}
