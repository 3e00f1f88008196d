package dev.millrace.engine.web;

import dev.millrace.aof.SegmentPiece;
import dev.millrace.aof.SegmentSource;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.offline.StreamWrites;
import dev.millrace.engine.offline.WritesByPrefix;
import dev.millrace.engine.persistence.DiskLog;
import dev.millrace.engine.persistence.WriteTimesFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/**
 * Reads one period of the AOF and counts its writes by prefix. It pins and verifies segments as a
 * replica's transfer does (L3, L8).
 *
 * <p>Threads: one that may wait for the disk calls {@link #run}; any may call the rest.
 */
final class PrefixScan {
  private static final int CHUNK_BYTES = 64 << 10;
  private static final int ROWS = 10;

  /** More than the time marks that share an offset. */
  private static final int NEARBY_MARKS = 16;

  private final Period period;
  private final DiskLog disk;
  private volatile long percent;
  private volatile boolean cancelled;

  /** Unix seconds, both included. */
  record Period(long from, long to) {}

  /** The offset at the start of a second; not exact if writes of unknown time follow it. */
  private record Bound(long offset, boolean exact) {}

  PrefixScan(Period period, DiskLog disk) {
    this.disk = disk;
    this.period = period;
  }

  long percent() {
    return percent;
  }

  void cancel() {
    cancelled = true;
  }

  /** The content of {@code /prefixes}. */
  Map<String, Object> run(SegmentedLog log, CommandTable commands) throws IOException {
    WriteTimesFile times = new WriteTimesFile(log.directory());
    long written = log.writtenOffset();
    long nowMillis = log.environment().currentTimeMillis();
    Bound start = boundAt(times, period.from(), written, nowMillis);
    Bound end = boundAt(times, period.to() + 1, written, nowMillis);
    long from = start.offset();
    long to = end.offset();
    long first = Math.max(from, log.held().start());
    long last = Math.min(to, log.writtenOffset());
    WritesByPrefix prefixes = new WritesByPrefix();
    if (first < last) {
      try (StreamWrites writes = new StreamWrites(commands, first, first, prefixes)) {
        read(log, first, last, writes);
      }
    }
    // Old marks are deleted after their segments, and an AOF can begin with a full sync.
    boolean beginsLater = from > 0 && times.lastBefore(period.from() * 1000) == null;
    return Map.of(
        "partial",
        beginsLater || !start.exact() || !end.exact() || (from < to && (from < first || last < to)),
        "prefixes",
        prefixes.top(ROWS).stream()
            .map(row -> List.of(DisplayName.of(row.name()), row.writes(), row.bytes()))
            .toList());
  }

  private static Bound boundAt(WriteTimesFile times, long second, long written, long nowMillis)
      throws IOException {
    TimeMark mark = times.lastBefore(second * 1000);
    List<TimeMark> marks = mark != null ? List.of(mark) : times.read(0, 1);
    if (marks.isEmpty()) {
      throw new IOException("it has no write times yet");
    }
    long offset = marks.getFirst().offset();
    if (second * 1000 > nowMillis) {
      // The current burst of writes has no end mark yet.
      return new Bound(Math.max(offset, written), true);
    }
    long next =
        times.read(offset, NEARBY_MARKS).stream()
            .filter(later -> later.millis() >= second * 1000)
            .mapToLong(TimeMark::offset)
            .findFirst()
            .orElse(written);
    return new Bound(offset, next <= offset);
  }

  private void read(SegmentedLog log, long from, long to, StreamWrites writes) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    try (SegmentSource source = log.openTransfer(from)) {
      if (source == null) {
        throw new IOException("it no longer contains offset " + from);
      }
      while (source.offset() < to) {
        if (cancelled) {
          throw new IOException("the analysis was cancelled");
        }
        // A full sync, a rollback or a repair stops the journal, and then waits for the pin.
        if (disk.log() != log || disk.state().isOver() || source.remainingBytes() == 0) {
          throw new IOException("it is being replaced");
        }
        SegmentPiece piece = source.next(Math.min(CHUNK_BYTES, to - source.offset()));
        if (piece == null) {
          continue; // for a moment, while the journal begins the next segment
        }
        if (!piece
            .file()
            .readFully(chunk.clear().limit((int) piece.bytes()), piece.filePosition())) {
          throw new IOException("unexpected end of file in " + piece.file().name());
        }
        writes.take(chunk.array(), chunk.limit());
        source.advance(piece.bytes());
        percent = 100 * (source.offset() - from) / (to - from);
      }
    }
  }
}
