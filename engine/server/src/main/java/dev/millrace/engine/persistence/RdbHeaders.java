package dev.millrace.engine.persistence;

import dev.millrace.engine.config.Release;
import dev.millrace.engine.keyspace.JsonDialect;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.snapshot.RdbHeader;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds the headers of this server's RDB files: version, creation time, replication ID and offset.
 *
 * <p>Owned by: executor thread.
 */
final class RdbHeaders {
  private final Clock clock;
  private final Keyspace keyspace;
  private final DatasetPosition position;

  RdbHeaders(Clock clock, Keyspace keyspace, DatasetPosition position) {
    this.clock = clock;
    this.keyspace = keyspace;
    this.position = position;
  }

  /** The header of an AOF base at {@code offset}. */
  RdbHeader ofBase(long offset) {
    return header(pointAt(offset), true);
  }

  /**
   * Builds the header of a standalone RDB file. Omits the replication offset if the dataset has
   * diverged, because a restart would wrongly resume replication from that offset (law L5).
   */
  RdbHeader ofFile(long offset) {
    return header(position.mayBeSaved() ? pointAt(offset) : null, false);
  }

  private RdbHeader.ReplicationPoint pointAt(long offset) {
    // Record the selected database even on a master. A server that loads this file may partially
    // resync from a new master, which will not repeat the SELECT.
    return new RdbHeader.ReplicationPoint(
        position.history().id().toString(), offset, position.database(), keyspace.hasLocalWrites());
  }

  private RdbHeader header(RdbHeader.@Nullable ReplicationPoint point, boolean isBase) {
    Map<String, String> more = keyspace.skipped().auxFields();
    if (keyspace.jsonDialect() != JsonDialect.MILLRACE) {
      more.put(JsonDialect.AUX, keyspace.jsonDialect().word());
    }
    return new RdbHeader(
        Release.REDIS, clock.getAsLong() / 1000, keyspace.usedBytes(), point, isBase, more);
  }
}
