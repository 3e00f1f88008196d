package dev.millrace.aof.ledger;

import dev.millrace.aof.integrity.Checksums;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps the ledger small by merging consecutive checkpoints. A checkpoint holds the write time and
 * checksum of a range of the AOF. Pure functions.
 *
 * <p>Merging makes the write times less precise, by at most 1/{@value #PARTS} of the data's age.
 * For example, the time of a write from an hour ago is still known to about 14 seconds.
 *
 * <p>Merging also makes corruption harder to locate, because one checksum covers more bytes. A
 * merged checkpoint therefore covers at most 1/{@value #PARTS} of the AOF, or one normal checkpoint
 * interval if that is larger.
 */
final class CheckpointThinning {
  private static final long PARTS = 256;

  private CheckpointThinning() {}

  /**
   * Returns the records in their original order, with adjacent checkpoints merged where possible.
   */
  static List<LedgerRecord> of(List<LedgerRecord> records) {
    LedgerRecord.Checkpoint oldest = null;
    LedgerRecord.Checkpoint newest = null;
    for (LedgerRecord record : records) {
      if (record instanceof LedgerRecord.Checkpoint checkpoint) {
        oldest = oldest == null ? checkpoint : oldest;
        newest = checkpoint;
      }
    }
    if (oldest == null || newest == null) {
      return records;
    }
    long bytesMax = Math.max(Ledger.CHECKPOINT_BYTES, (newest.offset() - oldest.from()) / PARTS);
    List<LedgerRecord> kept = new ArrayList<>(records.size());
    LedgerRecord.Checkpoint last = null;
    int lastIndex = 0;
    // The checkpoint in "last" covers the writes made between this time and last.millis().
    long since = oldest.millis();
    for (LedgerRecord record : records) {
      if (record instanceof LedgerRecord.Checkpoint next) {
        if (last != null) {
          boolean canMerge =
              last.segment() == next.segment()
                  && last.offset() == next.from()
                  && next.offset() - last.from() <= bytesMax
                  && next.millis() - since <= (newest.millis() - next.millis()) / PARTS;
          if (canMerge) {
            kept.remove(lastIndex);
            next = merge(last, next);
          } else {
            since = last.millis();
          }
        }
        last = next;
        lastIndex = kept.size();
        kept.add(next);
      } else {
        kept.add(record);
      }
    }
    return kept;
  }

  private static LedgerRecord.Checkpoint merge(
      LedgerRecord.Checkpoint first, LedgerRecord.Checkpoint second) {
    return new LedgerRecord.Checkpoint(
        first.segment(),
        first.from(),
        second.offset(),
        Math.max(first.durable(), second.durable()),
        second.millis(),
        second.selectedDb(),
        Checksums.combine(first.crc32c(), second.crc32c(), second.offset() - second.from()));
  }
}
