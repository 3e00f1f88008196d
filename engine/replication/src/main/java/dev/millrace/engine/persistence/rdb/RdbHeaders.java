package dev.millrace.engine.persistence.rdb;

import dev.millrace.engine.config.Release;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.pipeline.Clock;
import dev.millrace.engine.recovery.RdbHistory;
import dev.millrace.engine.snapshot.RdbHeader;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the headers of this server's RDB files: version, creation time, replication IDs and
 * offset.
 *
 * <p>Owned by: executor thread.
 */
public final class RdbHeaders {
  private final Clock clock;
  private final Keyspace keyspace;
  private final DatasetPosition position;
  private final ForeignDumps dumps;
  private final BooleanSupplier isMaster;

  public RdbHeaders(
      Clock clock,
      Keyspace keyspace,
      DatasetPosition position,
      ForeignDumps dumps,
      BooleanSupplier isMaster) {
    this.clock = clock;
    this.keyspace = keyspace;
    this.position = position;
    this.dumps = dumps;
    this.isMaster = isMaster;
  }

  /** The header of an AOF base at {@code offset}. */
  public RdbHeader ofBase(long offset) {
    return header(pointAt(offset), true, Map.of());
  }

  /**
   * Builds the header of a standalone RDB file. If the dataset has diverged from the replication
   * stream, the header omits the replication offset. Otherwise a restarted server would resume
   * replication from that offset with the wrong data (law L5).
   */
  public RdbHeader ofFile(long offset) {
    return ofFile(offset, Map.of());
  }

  /** As {@link #ofFile(long)}, with more aux fields. */
  public RdbHeader ofFile(long offset, Map<String, String> more) {
    return header(position.mayBeSaved() ? pointAt(offset) : null, false, more);
  }

  private RdbHeader.ReplicationPoint pointAt(long offset) {
    // Record the selected database even on a master. The server that loads this file may become a
    // replica and get a partial resync. The resumed stream does not repeat the last SELECT, so the
    // file must supply the database.
    return new RdbHeader.ReplicationPoint(
        position.history().id().toString(),
        offset,
        position.databaseAt(offset),
        keyspace.hasLocalWrites());
  }

  private RdbHeader header(
      RdbHeader.@Nullable ReplicationPoint point, boolean isBase, Map<String, String> more) {
    if (isMaster.getAsBoolean()) {
      // A replica that loads this file has all of its master's data, whatever was once skipped.
      keyspace.skipped().accept();
    }
    Map<String, String> auxFields = keyspace.skipped().auxFields();
    auxFields.putAll(keyspace.sourceFacts().auxFields());
    auxFields.putAll(dumps.auxFields());
    auxFields.putAll(more);
    if (!keyspace.shardState().slotRecord().isEmpty()) {
      auxFields.put(RdbHeader.SLOT_RECORD, keyspace.shardState().slotRecord());
    }
    if (!keyspace.shardState().sentKeys().isEmpty()) {
      auxFields.put(RdbHeader.SENT_KEYS, keyspace.shardState().sentKeys());
    }
    if (position.lacksOlderKeys()) {
      auxFields.put(RdbHeader.ReplicationPoint.SYNC_LESS, "1");
    }
    if (point != null) {
      auxFields.putAll(RdbHistory.auxFields(position.history()));
      if (!isBase && position.writesEnd() < position.offset()) {
        auxFields.put(RdbHistory.WRITES_END_FIELD, Long.toString(position.writesEnd()));
      }
      if (!isBase && !position.hasSynced()) {
        auxFields.put(RdbHistory.UNSYNCED_FIELD, "1");
      }
    }
    return new RdbHeader(
        Release.REDIS, clock.wallMillis() / 1000, keyspace.usedBytes(), point, isBase, auxFields);
  }
}
