package dev.millrace.tools.backup.source;

import dev.millrace.tools.resp.Address;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the address of the server from which a backup should currently replicate. Thread-safe.
 */
@FunctionalInterface
public interface MasterSource {
  /**
   * Returns the last known master address without blocking, or null if the shard has left the
   * cluster.
   */
  @Nullable Address master();

  /** Null unless the master is a shard in the backup of a cluster. */
  default @Nullable ListedNodes listedNodes() {
    return null;
  }
}
