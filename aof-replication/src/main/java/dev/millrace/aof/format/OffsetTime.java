package dev.millrace.aof.format;

import dev.millrace.aof.ledger.LedgerRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * A stream offset and the time by which it had been written. The offset is a command or transaction
 * boundary.
 *
 * @param millis wall-clock milliseconds
 */
public record OffsetTime(long offset, long millis) {
  /** Extracts the write times from ledger records, sorted by offset. */
  public static List<OffsetTime> of(List<LedgerRecord> records) {
    List<OffsetTime> known = new ArrayList<>();
    for (LedgerRecord record : records) {
      switch (record) {
        case LedgerRecord.Checkpoint point ->
            add(known, new OffsetTime(point.offset(), point.millis()));
        case LedgerRecord.StoppedCleanly stop ->
            add(known, new OffsetTime(stop.offset(), stop.millis()));
        case LedgerRecord.Cut cut -> known.removeIf(one -> one.offset() > cut.offset());
        case LedgerRecord.Restarted _ -> known.clear();
        default -> {
          // Other records carry no write time.
        }
      }
    }
    return known;
  }

  private static void add(List<OffsetTime> known, OffsetTime next) {
    // Skip duplicate records.
    if (known.isEmpty() || known.getLast().offset() < next.offset()) {
      known.add(next);
    }
  }
}
