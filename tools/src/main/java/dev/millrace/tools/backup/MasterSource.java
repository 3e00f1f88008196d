package dev.millrace.tools.backup;

import dev.millrace.tools.resp.Address;
import org.jspecify.annotations.Nullable;

/** Supplies the server that a backup should currently follow. Any thread. */
@FunctionalInterface
interface MasterSource {
  /** The server, as last known; null if its shard has left the cluster. Does not wait. */
  @Nullable Address master();

  /** Whether Sentinels watch it. */
  default boolean isUnderSentinel() {
    return false;
  }
}
