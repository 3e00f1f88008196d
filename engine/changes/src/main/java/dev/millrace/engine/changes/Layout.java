package dev.millrace.engine.changes;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.command.MigrationLabel;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.value.stream.StreamHead;
import dev.millrace.engine.value.stream.StreamType;
import java.io.IOException;
import java.util.NavigableSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Loads changes from the AOF as entries of an in-memory Redis Stream. The entries stay cached until
 * another range is requested, because consumers usually read sequentially.
 *
 * <p>The cache is bounded (law L7): reading stops after the chunk that reaches {@value
 * #ENTRIES_MAX} entries or {@value #BYTES_MAX} bytes.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class Layout implements AutoCloseable {
  static final int ENTRIES_MAX = 10_000;
  static final long BYTES_MAX = 16 << 20;

  /**
   * To find the newest changes, the search first reads this many bytes before the end. If it finds
   * too few, it multiplies the distance by {@link #LOOK_BACK_GROWTH} and retries.
   */
  private static final long LOOK_BACK_BYTES = 64 << 10;

  private static final int LOOK_BACK_GROWTH = 8;

  /**
   * The command that MIGRATE sends to the target node in a cluster. The change stream treats it as
   * a slot migration write, even if it has no {@link MigrationLabel}.
   */
  private static final byte[] RESTORE_ASKING = StreamArguments.bytes("restore-asking");

  private final SegmentedLog log;
  private final boolean inCluster;
  private final LongUnaryOperator committed;
  private final ChangeLog changes;
  private final ChangeFields fields = new ChangeFields();
  private final ChangeTimes times;
  private final StreamType type;
  private final LongSupplier stream;

  /**
   * The in-memory stream caches every change from this offset up to {@link #readTo}. {@code
   * Long.MAX_VALUE} if the loaded entries cannot be reused for the next read.
   */
  private long from = Long.MAX_VALUE;

  private long loadedBytes;
  private long lastLoaded;
  private boolean lacksDatabase;
  private HistoryTags tags;

  /**
   * Starts with no entries.
   *
   * @param times maps AOF offsets to write times
   * @param stream the stream that receives the entries
   */
  Layout(
      SegmentedLog log,
      boolean inCluster,
      LongUnaryOperator committed,
      ChangeLog changes,
      ChangeTimes times,
      StreamType type,
      LongSupplier stream) {
    this.log = log;
    this.inCluster = inCluster;
    this.committed = committed;
    this.changes = changes;
    this.times = times;
    tags = new HistoryTags(log.history());
    this.type = type;
    this.stream = stream;
  }

  /**
   * The offset up to which consumers may see changes. Excludes changes that a power failure or
   * failover could lose.
   */
  long end() {
    long stored =
        log.options().fsync() == FsyncPolicy.NO ? log.writtenOffset() : log.durableOffset();
    return committed.applyAsLong(stored);
  }

  /** The offset up to which the AOF was last read. */
  long readTo() {
    return changes.next();
  }

  /** The offset of the last loaded change; 0 if there is none. */
  long lastLoaded() {
    return lastLoaded;
  }

  /**
   * Returns the {@link HistoryTags}, rebuilding them if the AOF's replication history has changed.
   * The result knows the replication ID of every change read so far, because the AOF publishes a
   * new ID before its data.
   */
  private HistoryTags tags() {
    ReplicationHistory history = log.history();
    if (!tags.history().equals(history)) {
      tags = new HistoryTags(history);
    }
    return tags;
  }

  /** Removes all entries. */
  void clear() {
    lastLoaded = 0;
    lacksDatabase = false;
    loadedBytes = 0;
    long _ = type.trimToLength(stream.getAsLong(), 0, false, 0);
    StreamHead.last(stream.getAsLong(), 0, 0);
    StreamHead.deleted(stream.getAsLong(), 0, 0);
    from = Long.MAX_VALUE;
  }

  /** Whether a change was loaded whose SELECT precedes the AOF. */
  boolean lacksDatabase() {
    return lacksDatabase;
  }

  /** The number of loaded entries. */
  long length() {
    return StreamHead.length(stream.getAsLong());
  }

  /**
   * Loads changes from the AOF into the in-memory stream.
   *
   * @param wanted the first offset to include
   * @param last the last offset to include
   * @param count the number of changes requested; 0 for all
   * @return false if loading stopped early at {@link #ENTRIES_MAX} or {@link #BYTES_MAX}
   */
  boolean loadFrom(long wanted, long last, long count) throws IOException {
    // Clamp to the AOF's start, so that cached entries from a deleted segment are not served.
    long first = Math.max(wanted, log.held().start());
    if (first < from || first > changes.next()) {
      clear();
      changes.seek(first);
      from = first;
    } else if (first > from) {
      long _ = type.trimToId(stream.getAsLong(), first, 0, false, 0);
      from = first;
    }
    return fill(last, count);
  }

  private static long entryLimit(long count) {
    return count == 0 ? ENTRIES_MAX : Math.min(count, ENTRIES_MAX);
  }

  private boolean fill(long last, long count) throws IOException {
    long entryLimit = entryLimit(count);
    // BYTES_MAX limits the bytes loaded, not the bytes read from the AOF. Otherwise skipped
    // commands, such as PUBLISH, would use up the limit and shorten the reply.
    loadedBytes = 0;
    long end = end();
    while (length() < entryLimit && changes.next() <= last && loadedBytes < BYTES_MAX) {
      if (!changes.read(end, this::addFollowing)) {
        return true;
      }
    }
    return changes.next() > last || (count != 0 && length() >= count);
  }

  private void addFollowing(
      long offset,
      int database,
      long transaction,
      @Nullable MigrationLabel migration,
      Request request) {
    if (offset >= from) {
      add(offset, database, transaction, migration, request);
    }
  }

  private void add(
      long offset,
      int database,
      long transaction,
      @Nullable MigrationLabel migration,
      Request request) {
    setFields(offset, database, transaction, migration, request);
    type.append(stream.getAsLong(), offset, tags().tagAt(offset), fields);
    loadedBytes += request.wireLength();
    lastLoaded = offset;
  }

  private void setFields(
      long offset,
      int database,
      long transaction,
      @Nullable MigrationLabel migration,
      Request request) {
    fields.set(times.timeOf(offset + request.wireLength()), database, transaction, request);
    lacksDatabase |= database == ChangeLog.NO_SELECT;
    if (migration != null) {
      fields.markAsMigration(migration);
    } else if (inCluster && request.is(0, RESTORE_ASKING)) {
      fields.markAsMigration(MigrationLabel.IN);
    }
  }

  /**
   * Loads entries of the dataset snapshot into the in-memory stream. If the snapshot runs out, adds
   * an end-of-snapshot entry and then the later changes from the AOF.
   *
   * @param sequence the position in the snapshot to start at
   * @param count the number of entries requested; 0 for all
   */
  void loadSnapshot(Snapshot snapshot, long sequence, long count) throws IOException {
    clear();
    long next = sequence;
    while (next < snapshot.end() && length() < entryLimit(count) && loadedBytes < BYTES_MAX) {
      next = addFromSnapshot(snapshot, next);
    }
    // Hide the snapshot from consumers while it contains writes that a power failure or a failover
    // could still lose.
    if (snapshot.offset() > end()) {
      clear();
    } else if (next == snapshot.end()) {
      if (snapshot.first() < snapshot.end()) {
        addSnapshotEnd(snapshot, tags().endOfSnapshot(snapshot.offset()));
      }
      changes.seek(snapshot.offset());
      from = snapshot.offset();
      boolean _ = fill(Long.MAX_VALUE, count);
      from = Long.MAX_VALUE;
    }
  }

  private long addFromSnapshot(Snapshot snapshot, long sequence) throws IOException {
    long millis = times.timeOf(snapshot.offset());
    return snapshot.read(
        sequence,
        (at, database, request) -> {
          fields.set(millis, database, ChangeLog.NO_TRANSACTION, request);
          fields.markAsSnapshot();
          if (snapshot.isCopy(request)) {
            fields.markAsMigration(MigrationLabel.IN);
          }
          type.append(stream.getAsLong(), 0, at, fields);
          loadedBytes += request.wireLength();
        });
  }

  private void addSnapshotEnd(Snapshot snapshot, ChangeId id) {
    fields.setSnapshotEnd(times.timeOf(snapshot.offset()));
    type.append(stream.getAsLong(), id.offset(), id.sequence(), fields);
  }

  /**
   * Loads the newest {@code count} changes between the offsets {@code first} and {@code last}.
   *
   * @param count the number of changes requested; 0 for all
   * @return false if the result was cut off at {@link #ENTRIES_MAX} entries
   */
  boolean loadLast(long first, long last, long count) throws IOException {
    long entryLimit = entryLimit(count);
    long end = Math.min(end(), last == Long.MAX_VALUE ? last : last + 1);
    long begin = Math.max(first, log.held().start());
    long back = LOOK_BACK_BYTES;
    boolean isAll;
    do {
      long start = Math.max(begin, end - back);
      isAll = start == begin;
      back *= LOOK_BACK_GROWTH;
      clear();
      changes.seek(start);
      boolean more = true;
      while (more && changes.next() < end) {
        more =
            changes.read(
                end(),
                (offset, database, transaction, migration, request) -> {
                  if (offset >= start && offset < end) {
                    add(offset, database, transaction, migration, request);
                  }
                });
        if (length() > entryLimit) {
          long _ = type.trimToLength(stream.getAsLong(), entryLimit, false, 0);
          isAll = false;
        }
      }
    } while (!isAll && length() < entryLimit);
    from = Long.MAX_VALUE;
    return isAll || (count != 0 && length() >= count);
  }

  /**
   * Loads only the entries with the given IDs. Skips changes that the AOF no longer holds, and
   * stops early at a size limit.
   *
   * @param snapshot supplies the entries whose IDs belong to the snapshot
   * @return the number of IDs that were loaded or skipped
   */
  int loadOnly(NavigableSet<ChangeId> ids, @Nullable Snapshot snapshot) throws IOException {
    clear();
    int handled = 0;
    long readTo = 0;
    for (ChangeId id : ids) {
      if (handled == ENTRIES_MAX || loadedBytes > BYTES_MAX) {
        break;
      }
      handled++;
      if (snapshot != null && id.isInSnapshot()) {
        long _ = addFromSnapshot(snapshot, id.sequence());
      } else if (id.offset() >= readTo) {
        if (snapshot != null && id.offset() == tags().before(snapshot.offset()).offset()) {
          addSnapshotEnd(snapshot, id);
        } else {
          readTo = addChanges(ids.tailSet(id, true));
        }
      }
    }
    return handled;
  }

  /**
   * Reads the AOF, chunk by chunk, until it has passed the first of {@code ids}. Loads every change
   * that it reads whose ID is in the set. Returns the offset at which reading stopped.
   */
  private long addChanges(NavigableSet<ChangeId> ids) throws IOException {
    long offset = ids.first().offset();
    if (offset < log.held().start()) {
      return offset + 1;
    }
    ChangeLog.Target wanted =
        (at, database, transaction, migration, request) -> {
          for (ChangeId id : at < offset ? Set.<ChangeId>of() : idsAt(ids, at)) {
            setFields(at, database, transaction, migration, request);
            type.append(stream.getAsLong(), at, id.sequence(), fields);
            loadedBytes += request.wireLength();
          }
        };
    changes.seek(offset);
    boolean more = true;
    while (more && changes.next() <= offset) {
      // Read past the fsynced offset, up to the end of the written AOF. After a failover, a
      // consumer group may have a pending entry that the new master has not fsynced yet. If that
      // entry were not loaded, the consumer would be told that it was deleted.
      more = changes.read(log.writtenOffset(), wanted);
    }
    return changes.next();
  }

  private static Set<ChangeId> idsAt(NavigableSet<ChangeId> ids, long offset) {
    ChangeId lowest = new ChangeId(offset, 0);
    ChangeId from = lowest.compareTo(ids.first()) < 0 ? ids.first() : lowest;
    return ids.subSet(from, new ChangeId(offset + 1, 0));
  }

  /** Closes the current AOF segment until the next read. */
  void pause() throws IOException {
    changes.pause();
  }

  @Override
  public void close() throws IOException {
    changes.close();
    fields.close();
  }
}
