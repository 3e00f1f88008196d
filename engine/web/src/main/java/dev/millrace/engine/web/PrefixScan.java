package dev.millrace.engine.web;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSearch.Crossing;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.read.SegmentSource;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.offline.StreamWrites;
import dev.millrace.engine.offline.WritesByPrefix;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.recovery.WriteTimesFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/**
 * Counts the writes that the AOF holds for a time period, grouped by key prefix. The scan reads the
 * AOF in the same way as a transfer to a replica: segments are protected from deletion and verified
 * (laws L3, L8).
 *
 * <p>Threads: {@link #run} blocks on disk I/O and runs on one thread; any thread may call the rest.
 */
final class PrefixScan {
  private static final int CHUNK_BYTES = 64 << 10;
  private static final int ROWS = 10;

  private final Period period;
  private final CurrentAof aof;
  private volatile long percent;
  private volatile boolean cancelled;

  /** An inclusive time range in Unix seconds. */
  record Period(long from, long to) {}

  /**
   * The replication offset at the start of a given second.
   *
   * @param exact false if timestamps are missing, so that the true offset may be higher
   * @param isPreceded whether there is a timestamp before that second
   */
  private record Bound(long offset, boolean exact, boolean isPreceded) {}

  PrefixScan(Period period, CurrentAof aof) {
    this.aof = aof;
    this.period = period;
  }

  long percent() {
    return percent;
  }

  void cancel() {
    cancelled = true;
  }

  /** Scans the AOF and returns the content of the {@code /prefixes} response. */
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
    // If there is no timestamp from before the period, retention or a full sync has removed the
    // start of the period from the AOF. The result is then marked as partial.
    boolean beginsLater = from > 0 && !start.isPreceded();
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
    List<Crossing> found = times.crossings(second * 1000 - 1, nowMillis);
    if (found.size() > 1) {
      throw new IOException(
          "the clock was set back, so that time can mean any of the offsets "
              + found.stream().map(Crossing::offset).toList()
              + "; use `millrace aof top` with offsets");
    }
    TimeMark before = found.getFirst().before();
    TimeMark next = found.getFirst().next();
    TimeMark mark = before != null ? before : next;
    if (mark == null) {
      throw new IOException("it has no write times yet");
    }
    long offset = mark.offset();
    if (second * 1000 > nowMillis) {
      // The requested second is in the future, so return the end of the AOF. Do not stop at the
      // last timestamp, because the newest writes may have no timestamp yet.
      return new Bound(Math.max(offset, written), true, before != null);
    }
    return new Bound(offset, (next == null ? written : next.offset()) <= offset, before != null);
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
        // Stop if a full sync, rollback or repair is replacing the AOF. That operation cannot
        // proceed until this scan ends.
        if (aof.current() != log || aof.state().isTerminal() || source.remainingBytes() == 0) {
          throw new IOException("it is being replaced");
        }
        SegmentPiece piece = source.next(Math.min(CHUNK_BYTES, to - source.offset()));
        if (piece == null) {
          continue; // retry: the next AOF segment is still being opened
        }
        if (!piece
            .file()
            .readFully(chunk.clear().limit((int) piece.bytes()), piece.filePosition())) {
          throw new IOException("unexpected end of file in " + piece.file().name());
        }
        writes.decode(chunk.array(), chunk.limit());
        source.advance(piece.bytes());
        percent = 100 * (source.offset() - from) / (to - from);
      }
    }
  }
}
