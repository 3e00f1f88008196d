package dev.millrace.aof.ledger;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * An in-memory list of ledger records that regularly drops the obsolete ones. Beyond a few thousand
 * records, its size depends only on how many segments and bases exist, not on the AOF's age.
 *
 * <p>Owned by: one thread.
 */
final class LedgerDigest {
  /** How many resync decisions are kept. */
  static final int DECISIONS_MAX = 1000;

  /** No compaction takes place below this number of records. */
  private static final int RECORDS_MIN = 4096;

  private List<LedgerRecord> records = new ArrayList<>();
  private int compactAt = RECORDS_MIN;

  void add(LedgerRecord record) {
    records.add(record);
    if (records.size() >= compactAt) {
      records = CheckpointThinning.of(of(records));
      // Compact again when the list has doubled, so that the amortized cost per record is constant.
      compactAt = Math.max(RECORDS_MIN, 2 * records.size());
    }
  }

  /** The retained records, oldest first. */
  List<LedgerRecord> records() {
    return List.copyOf(records);
  }

  /**
   * Returns the records that still matter, in their original order. A record is dropped if an AOF
   * replacement or truncation invalidated it, if it describes a deleted segment or base, or if a
   * newer record of the same kind supersedes it.
   */
  static List<LedgerRecord> of(List<LedgerRecord> records) {
    List<LedgerRecord> kept = new ArrayList<>();
    for (LedgerRecord record : records) {
      if (record.voidsEmptyStart()) {
        kept.removeIf(LedgerRecord.BeganEmpty.class::isInstance);
      }
      switch (record) {
        case LedgerRecord.Restarted r ->
            kept.removeIf(k -> !k.isResyncRecord() && !(k instanceof LedgerRecord.PageCache));
        case LedgerRecord.Cut cut -> kept.removeIf(k -> isPast(k, cut.offset()));
        case LedgerRecord.HistoryChanged _, LedgerRecord.Shortened _, LedgerRecord.PageCache _ ->
            kept.removeIf(record.getClass()::isInstance);
        // After a startup, drop the records of earlier startups, shutdowns and AOF truncations
        // (Cut). Recovery has completed those truncations by the time it records the startup.
        case LedgerRecord.Started s ->
            kept.removeIf(k -> isStartOrStop(k) || k instanceof LedgerRecord.Cut);
        case LedgerRecord.StoppedCleanly s -> kept.removeIf(LedgerDigest::isStartOrStop);
        default -> {}
      }
      kept.add(record);
    }
    return withoutDeleted(kept);
  }

  private static boolean isStartOrStop(LedgerRecord record) {
    return record instanceof LedgerRecord.Started || record instanceof LedgerRecord.StoppedCleanly;
  }

  private static boolean isPast(LedgerRecord record, long offset) {
    return switch (record) {
      case LedgerRecord.Checkpoint c -> c.offset() > offset;
      case LedgerRecord.Sealed s -> s.end() > offset || s.segment() == offset;
      case LedgerRecord.Rolled r -> r.segment() > offset;
      case LedgerRecord.BaseAdopted b -> b.offset() > offset;
      default -> false;
    };
  }

  /**
   * Remembers that the segment or base at this offset was deleted, so that the caller drops all
   * earlier records about that file.
   *
   * @return always false, which tells the caller to drop the deletion record too
   */
  private static boolean markDeleted(Set<Long> deleted, long offset) {
    deleted.add(offset);
    return false;
  }

  private static List<LedgerRecord> withoutDeleted(List<LedgerRecord> records) {
    Set<Long> segments = new HashSet<>();
    Set<Long> bases = new HashSet<>();
    int decisions = 0;
    int decisionsEnded = 0;
    List<LedgerRecord> kept = new ArrayList<>();
    for (LedgerRecord record : records.reversed()) {
      boolean keep =
          switch (record) {
            case LedgerRecord.Retired r -> markDeleted(segments, r.segment());
            case LedgerRecord.BaseRetired b -> markDeleted(bases, b.offset());
            case LedgerRecord.Rolled r -> !segments.contains(r.segment());
            case LedgerRecord.Checkpoint c -> !segments.contains(c.segment());
            case LedgerRecord.Sealed s -> !segments.contains(s.segment());
            case LedgerRecord.BaseAdopted b -> !bases.contains(b.offset());
            case LedgerRecord.Resync r -> decisions++ < DECISIONS_MAX;
            case LedgerRecord.ResyncEnded r -> decisionsEnded++ < DECISIONS_MAX;
            default -> true;
          };
      if (keep) {
        kept.add(record);
      }
    }
    return kept.reversed();
  }
}
