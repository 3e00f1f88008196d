package dev.millrace.engine.changes;

import dev.millrace.aof.FsyncPolicy;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.persistence.ArrivalTimes;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.value.StreamHead;
import dev.millrace.engine.value.StreamType;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Lays changes from the log into a stream, as its entries. They stay until others are wanted, for a
 * reader goes on behind them as a rule.
 *
 * <p>L7: at most {@value #ENTRIES_MAX} entries, or as many as have {@value #BYTES_MAX} bytes, and
 * what comes with them in one piece.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class Layout implements AutoCloseable {
  static final int ENTRIES_MAX = 10_000;
  static final long BYTES_MAX = 16 << 20;

  /** How far to look back at first for the last changes, and how much further each time. */
  private static final long LOOK_BACK_BYTES = 64 << 10;

  private static final int LOOK_BACK_GROWTH = 8;

  private final SegmentedLog log;
  private final LongSupplier committed;
  private final ChangeLog changes;
  private final ChangeFields fields = new ChangeFields();
  private final ArrivalTimes times;
  private final StreamType type;
  private final LongSupplier stream;

  /**
   * Every change from here on up to where the log was read is laid out; beyond all of them when it
   * is some others.
   */
  private long from = Long.MAX_VALUE;

  private long laidBytes;

  /**
   * Lays nothing yet.
   *
   * @param times by when which part of the log was written
   * @param stream where the entries go
   */
  Layout(
      SegmentedLog log,
      LongSupplier committed,
      CommandTable commands,
      ArrivalTimes times,
      StreamType type,
      LongSupplier stream) {
    this.log = log;
    this.committed = committed;
    this.changes = new ChangeLog(log, commands);
    this.times = times;
    this.type = type;
    this.stream = stream;
  }

  /** Up to where changes are shown: not yet those that a power cut or a failover can take back. */
  long end() {
    long stored =
        log.options().fsync() == FsyncPolicy.NO ? log.writtenOffset() : log.durableOffset();
    return Math.min(stored, committed.getAsLong());
  }

  /** Up to where the log was read last. */
  long readTo() {
    return changes.next();
  }

  /** Takes all entries away. */
  void clear() {
    long _ = type.trimToLength(stream.getAsLong(), 0, false, 0);
    StreamHead.last(stream.getAsLong(), 0, 0);
    StreamHead.deleted(stream.getAsLong(), 0, 0);
    from = Long.MAX_VALUE;
  }

  private long length() {
    return StreamHead.length(stream.getAsLong());
  }

  /**
   * Lays out the changes from {@code first} on.
   *
   * @param last the last offset that is wanted
   * @param count how many are wanted; 0 for all
   * @return false when there are more than can be laid out
   */
  boolean layFrom(long first, long last, long count) throws IOException {
    if (first < from || first > changes.next()) {
      clear();
      changes.seek(first);
      from = first;
    } else if (first > from) {
      long _ = type.trimToId(stream.getAsLong(), first, 0, false, 0);
      from = first;
    }
    long enough = count == 0 ? ENTRIES_MAX : Math.min(count, ENTRIES_MAX);
    long bytesEnd = Math.max(first, changes.next()) + BYTES_MAX;
    long end = end();
    while (length() < enough && changes.next() <= last && changes.next() < bytesEnd) {
      if (!changes.read(end, this::addFollowing)) {
        return true;
      }
    }
    return changes.next() > last || (count != 0 && length() >= count);
  }

  private void addFollowing(long offset, int database, long transaction, Request request) {
    if (offset >= from) {
      add(offset, database, transaction, request);
    }
  }

  private void add(long offset, int database, long transaction, Request request) {
    fields.set(times.timeOf(offset + request.wireLength()), database, transaction, request);
    type.append(stream.getAsLong(), offset, 0, fields);
  }

  /**
   * Lays out the last changes of a range.
   *
   * @param count how many are wanted; 0 for all
   * @return false when there are more than can be laid out
   */
  boolean layLast(long first, long last, long count) throws IOException {
    long enough = count == 0 ? ENTRIES_MAX : Math.min(count, ENTRIES_MAX);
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
                (offset, database, transaction, request) -> {
                  if (offset >= start && offset < end) {
                    add(offset, database, transaction, request);
                  }
                });
        if (length() > enough) {
          long _ = type.trimToLength(stream.getAsLong(), enough, false, 0);
          isAll = false;
        }
      }
    } while (!isAll && length() < enough);
    from = Long.MAX_VALUE;
    return isAll || (count != 0 && length() >= count);
  }

  /**
   * Lays out single changes. One that the log does not hold any more is left out.
   *
   * @param offsets where they begin, in order
   * @return how many of these were looked at; not all when they are too much
   */
  int layOnly(List<Long> offsets) throws IOException {
    clear();
    laidBytes = 0;
    for (int i = 0; i < offsets.size(); i++) {
      if (i == ENTRIES_MAX || laidBytes > BYTES_MAX) {
        return i;
      }
      long offset = offsets.get(i);
      if (offset >= changes.next() || i == 0) {
        changes.seek(offset);
        boolean more = true;
        while (more && changes.next() <= offset) {
          more =
              changes.read(
                  end(),
                  (at, database, transaction, request) -> {
                    if (Collections.binarySearch(offsets, at) >= 0) {
                      add(at, database, transaction, request);
                      laidBytes += request.wireLength();
                    }
                  });
        }
      }
    }
    return offsets.size();
  }

  /** Lets go of the log until something is laid out again. */
  void pause() throws IOException {
    changes.pause();
  }

  @Override
  public void close() throws IOException {
    changes.close();
    fields.close();
  }
}
