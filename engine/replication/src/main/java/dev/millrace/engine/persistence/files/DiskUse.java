package dev.millrace.engine.persistence.files;

import dev.millrace.engine.config.NumberDirective;
import dev.millrace.engine.config.PersistenceSettings;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether replication may put keys on disk. It may not on a server without persistence,
 * unless the operator has asked for retention, which only a disk can give.
 *
 * <p>Threads: any.
 */
public final class DiskUse {
  private DiskUse() {}

  /** Whether the AOF for replicas and all temporary files stay in memory. */
  public static boolean isMemoryOnly(PersistenceSettings settings) {
    return !settings.appendonly.value()
        && settings.save.value().isEmpty()
        && settings.aofRetentionSize.value() == NumberDirective.AUTO
        && settings.aofRetentionTime.value() == 0;
  }

  /** The directory for temporary files that hold keys, or null if they stay in memory. */
  public static @Nullable Path scratchDirectory(PersistenceSettings settings) {
    return isMemoryOnly(settings) ? null : settings.directory();
  }
}
