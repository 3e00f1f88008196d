package dev.millrace.engine.persistence.rdb;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.persistence.files.DiskUse;
import dev.millrace.engine.snapshot.SnapshotDelay;
import dev.millrace.engine.snapshot.SnapshotFile;
import java.util.function.LongSupplier;

/** Translates the persistence directives into snapshot options. */
public final class SnapshotSettings {
  private static final long SOFT_BYTES = 4L << 20;
  private static final long CONGESTED_BYTES = 32L << 20;

  private SnapshotSettings() {}

  /**
   * The options for the next snapshot, from the current settings.
   *
   * @param bytesPerSecond the rate limit, evaluated at each step; 0 for none
   */
  public static SnapshotFile.Options options(
      Environment environment, PersistenceSettings settings, LongSupplier bytesPerSecond) {
    return new SnapshotFile.Options(
        settings.rdbcompression.value(),
        settings.rdbchecksum.value(),
        SOFT_BYTES,
        CONGESTED_BYTES,
        bytesPerSecond,
        new SnapshotDelay(settings.rdbKeySaveDelay.intValue()),
        DiskUse.scratchDirectory(settings),
        environment);
  }
}
