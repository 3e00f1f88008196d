package dev.millrace.engine.persistence.stream;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.start.RecoveryOptions;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Translates the persistence directives into AOF options. */
public final class AofSettings {
  /**
   * The number of base snapshots to keep. After a failover, a server may have to roll back to an
   * offset before its newest snapshot, and it needs the older snapshot for that. The older one is
   * kept only if it fits in {@code aof-retention-size}.
   */
  private static final int BASES_KEPT = 2;

  private AofSettings() {}

  /** The fsync policy for {@code appendfsync}. */
  public static FsyncPolicy fsync(PersistenceSettings settings) {
    return switch (settings.appendfsync.value()) {
      case ALWAYS -> FsyncPolicy.ALWAYS;
      case EVERYSEC -> FsyncPolicy.EVERYSEC;
      case NO -> FsyncPolicy.NO;
    };
  }

  /** Whether the reply to a write waits for the fsync. */
  public static boolean repliesAwaitFsync(PersistenceSettings settings) {
    return fsync(settings) == FsyncPolicy.ALWAYS;
  }

  /** The current write and retention options of the AOF. */
  public static LogOptions options(Environment environment, PersistenceSettings settings) {
    long seconds = settings.aofRetentionTime.value();
    long bytes = settings.aofRetentionSize.value();
    return new LogOptions(
        settings.appendfilename.value(),
        settings.aofSegmentSize.value(),
        bytes == NumberDirective.AUTO ? LogOptions.AUTO_RETENTION : bytes,
        seconds == 0 ? Long.MAX_VALUE : TimeUnit.SECONDS.toMillis(seconds),
        fsync(settings),
        BASES_KEPT,
        environment);
  }

  /** Opens or creates the AOF in the configured directory. Performs I/O. */
  public static SegmentedLog open(Environment environment, Config config) throws IOException {
    return open(environment, config, config.persistence.logDirectory());
  }

  /** Opens or creates the AOF in the given directory. Performs I/O. */
  public static SegmentedLog open(Environment environment, Config config, Path directory)
      throws IOException {
    return SegmentedLog.open(
        options(environment, config.persistence),
        // No start serves what this finds.
        new RecoveryOptions(!config.replication.replicaof.value().isSet(), true),
        directory,
        new UnitScanner(),
        environment::currentTimeMillis,
        environment.newRandom());
  }
}
