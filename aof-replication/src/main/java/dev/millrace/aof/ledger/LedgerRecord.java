package dev.millrace.aof.ledger;

import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncEnd;
import dev.millrace.backlog.ReplicationHistory;

/**
 * An entry of the {@link Ledger}. Segments may contain nothing but the replication stream (law L1),
 * so the ledger holds their metadata: times, checksums, and AOF operations with their reasons.
 * Times are wall-clock milliseconds. Immutable.
 */
public sealed interface LedgerRecord {
  /** Whether this is an informational resync record, on which recovery does not depend. */
  default boolean isResyncRecord() {
    return this instanceof Resync || this instanceof ResyncEnded;
  }

  /** Whether this shows that a base has defined the dataset at offset 0. */
  default boolean voidsEmptyStart() {
    return (this instanceof BaseAdopted adopted && adopted.offset() == 0)
        || (this instanceof BaseRetired retired && retired.offset() == 0);
  }

  /** The time of the recorded event, in wall-clock milliseconds. */
  long millis();

  /**
   * The server opened the AOF.
   *
   * @param offset the AOF's end offset at that time
   */
  record Started(long offset, long millis) implements LedgerRecord {}

  /**
   * The range {@code [from, offset)} of a segment was written.
   *
   * @param segment start offset of the segment
   * @param from end of the previous checkpoint, or the segment's start
   * @param offset a command boundary
   * @param durable the fsynced offset; a crash cannot tear bytes before it
   * @param selectedDb database selected in the stream at {@code offset}, -1 if unknown
   * @param crc32c checksum of the bytes in {@code [from, offset)}
   */
  record Checkpoint(
      long segment, long from, long offset, long durable, long millis, int selectedDb, int crc32c)
      implements LedgerRecord {
    /** The position of {@link #offset} within the segment file. */
    public long filePosition() {
      return offset - segment;
    }
  }

  /**
   * A new segment was begun.
   *
   * @param segment its start offset
   */
  record Rolled(long segment, long millis) implements LedgerRecord {}

  /**
   * A segment is complete and fsynced.
   *
   * @param segment its start offset
   * @param end offset just past its last byte
   * @param crc32c checksum of the whole segment
   */
  record Sealed(long segment, long end, long millis, int crc32c) implements LedgerRecord {}

  /**
   * A segment was deleted.
   *
   * @param segment its start offset
   * @param end offset just past its last byte
   * @param reason the retention limit that caused the deletion
   */
  record Retired(long segment, long end, long millis, String reason) implements LedgerRecord {}

  /**
   * A new base snapshot was installed.
   *
   * @param offset replication offset of the snapshot
   * @param bytes length of its file
   * @param crc32c checksum of its file
   */
  record BaseAdopted(long offset, long bytes, long millis, int crc32c) implements LedgerRecord {}

  /**
   * A base snapshot was deleted.
   *
   * @param offset replication offset of the snapshot
   */
  record BaseRetired(long offset, long millis) implements LedgerRecord {}

  /**
   * The replication IDs changed.
   *
   * @param offset where the change took effect
   */
  record HistoryChanged(long offset, long millis, ReplicationHistory history)
      implements LedgerRecord {}

  /**
   * The server has started from an AOF without replication IDs, such as a restored one.
   *
   * @param offset where its first ID begins
   */
  record IdsBegan(long offset, long millis) implements LedgerRecord {}

  /** The decision on a replica's resync request. */
  record Resync(long millis, ResyncDecision decision) implements LedgerRecord {}

  /** A resync completed, or the replica disconnected. */
  record ResyncEnded(long millis, ResyncEnd end) implements LedgerRecord {}

  /**
   * The AOF was truncated, by recovery, a rollback or the operator. Invalidates the checkpoints
   * past the new end.
   *
   * @param segment start offset of the segment
   * @param offset the new end of the AOF
   * @param lostBytes the number of bytes removed
   */
  record Cut(long segment, long offset, long lostBytes, long millis) implements LedgerRecord {}

  /**
   * The whole AOF was replaced by one that starts at this offset, for example in a full sync. All
   * earlier records become invalid, except {@link Resync} and {@link ResyncEnded}.
   */
  record Restarted(long offset, long millis) implements LedgerRecord {}

  /**
   * The server shut down with all data written and fsynced.
   *
   * @param offset the end of the AOF
   */
  record StoppedCleanly(long offset, long millis) implements LedgerRecord {}

  /**
   * The dataset was empty at offset 0. Until the first base, the manifest says so by listing none.
   */
  record BeganEmpty(long millis) implements LedgerRecord {}

  /**
   * Retention has moved the oldest restorable offset.
   *
   * @param offset the oldest offset that can still be restored
   */
  record Shortened(long offset, long millis, RetentionLimit limit) implements LedgerRecord {}

  /**
   * The server writes the AOF through this page cache. The record outlives {@link Restarted}.
   *
   * @param id see {@code Volume.pageCacheId}; empty if pages may have been lost
   */
  record PageCache(long millis, String id) implements LedgerRecord {}
}
