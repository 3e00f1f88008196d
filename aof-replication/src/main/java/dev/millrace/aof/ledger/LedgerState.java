package dev.millrace.aof.ledger;

import dev.millrace.aof.files.SegmentStore;
import dev.millrace.backlog.ReplicationHistory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the ledger says about an AOF: its checksums, bases, replication IDs and fsynced offset. The
 * state is built by applying the records in order. Applying a record twice is harmless.
 *
 * <p>Owned by: the recovery thread.
 */
public final class LedgerState {
  private final TreeMap<Long, TreeMap<Long, LedgerRecord.Checkpoint>> checkpoints = new TreeMap<>();
  private final TreeMap<Long, LedgerRecord.Sealed> sealed = new TreeMap<>();
  private final Map<Long, LedgerRecord.BaseAdopted> bases = new HashMap<>();
  private @Nullable ReplicationHistory history;
  private long durable;
  private long cleanStop = -1;
  private boolean empty = true;
  private boolean beganEmpty;
  private long restartedAt = -1;
  private long idsBeganAt;
  private LedgerRecord.@Nullable Shortened shortened;
  private String pageCacheId = "";

  public static LedgerState of(List<LedgerRecord> records) {
    LedgerState state = new LedgerState();
    records.forEach(state::apply);
    return state;
  }

  public void apply(LedgerRecord record) {
    empty = false;
    beganEmpty &= !record.voidsEmptyStart();
    if (!(record instanceof LedgerRecord.StoppedCleanly) && !record.isResyncRecord()) {
      cleanStop = -1;
    }
    switch (record) {
      case LedgerRecord.Checkpoint c -> {
        checkpoints.computeIfAbsent(c.segment(), s -> new TreeMap<>()).put(c.offset(), c);
        durable = Math.max(durable, c.durable());
      }
      case LedgerRecord.Sealed s -> {
        sealed.put(s.segment(), s);
        durable = Math.max(durable, s.end());
      }
      case LedgerRecord.Retired r -> {
        sealed.remove(r.segment());
        checkpoints.remove(r.segment());
      }
      case LedgerRecord.BaseAdopted b -> bases.put(b.offset(), b);
      case LedgerRecord.BaseRetired b -> bases.remove(b.offset());
      case LedgerRecord.HistoryChanged h -> history = h.history();
      case LedgerRecord.IdsBegan began -> idsBeganAt = began.offset();
      case LedgerRecord.Cut cut -> cutAt(cut.offset());
      case LedgerRecord.Restarted r -> {
        checkpoints.clear();
        sealed.clear();
        bases.clear();
        history = null;
        durable = 0;
        beganEmpty = false;
        restartedAt = r.offset();
        idsBeganAt = 0;
        shortened = null;
      }
      case LedgerRecord.StoppedCleanly stop -> {
        cleanStop = stop.offset();
        durable = Math.max(durable, stop.offset());
      }
      case LedgerRecord.BeganEmpty _ -> beganEmpty = true;
      case LedgerRecord.Shortened s -> shortened = s;
      case LedgerRecord.PageCache cache -> pageCacheId = cache.id();
      case LedgerRecord.Rolled r -> {}
      case LedgerRecord.Started s -> {}
      case LedgerRecord.Resync r -> {}
      case LedgerRecord.ResyncEnded r -> {}
    }
  }

  private void cutAt(long offset) {
    checkpoints.tailMap(offset, false).clear();
    checkpoints.values().forEach(c -> c.tailMap(offset, false).clear());
    sealed.values().removeIf(s -> s.end() > offset || s.segment() == offset);
    bases.keySet().removeIf(b -> b > offset);
    durable = Math.min(durable, offset);
    idsBeganAt = Math.min(idsBeganAt, offset);
  }

  /**
   * Whether the ledger has a checksum for data past the given end of the AOF. A power cut can cause
   * this, by losing the data but not its checksum.
   */
  public boolean hasChecksumPast(long end) {
    return checkpoints.values().stream().anyMatch(c -> !c.isEmpty() && c.lastKey() > end)
        || sealed.values().stream().anyMatch(s -> s.end() > end);
  }

  public boolean isEmpty() {
    return empty;
  }

  /** Checkpoints of a segment in order of offset. */
  public List<LedgerRecord.Checkpoint> checkpoints(long segment) {
    TreeMap<Long, LedgerRecord.Checkpoint> of = checkpoints.get(segment);
    return of == null ? List.of() : new ArrayList<>(of.values());
  }

  public LedgerRecord.@Nullable Sealed sealed(long segment) {
    return sealed.get(segment);
  }

  /** The first sealed segment that begins at or after an offset, or null. */
  public LedgerRecord.@Nullable Sealed firstSealedFrom(long offset) {
    return sealed.tailMap(offset).values().stream().findFirst().orElse(null);
  }

  public LedgerRecord.@Nullable BaseAdopted base(long offset) {
    return bases.get(offset);
  }

  public @Nullable ReplicationHistory history() {
    return history;
  }

  /** Whether the dataset is known to have been empty at offset 0. */
  public boolean beganEmpty() {
    return beganEmpty;
  }

  /** The offset at which a full sync or a new dataset has last replaced the AOF, or -1. */
  public long restartedAt() {
    return restartedAt;
  }

  /**
   * The offset at which the AOF was created. A restored directory has no record of that, and began
   * at its first segment unless retention has deleted one.
   */
  public long beganAt(long firstSegment) {
    if (restartedAt >= 0) {
      return Math.min(restartedAt, firstSegment);
    }
    return shortened == null ? firstSegment : 0;
  }

  /** The offset of the base that a replay needs even if the segments reach back to 0, or -1. */
  public long indispensableBase() {
    return bases.containsKey(0L) ? 0 : restartedAt > 0 ? restartedAt : -1;
  }

  /** See {@link LedgerRecord.IdsBegan}; 0 without such a record. */
  public long idsBeganAt() {
    return idsBeganAt;
  }

  /** The retention limit that made {@code offset} the oldest restorable one, or null. */
  public @Nullable RetentionLimit limitAt(long offset) {
    return shortened != null && shortened.offset() == offset ? shortened.limit() : null;
  }

  /**
   * Whether written bytes that were not fsynced may have been lost. The end of a process loses
   * none.
   */
  public boolean mayHaveLostPages(SegmentStore store) {
    return pageCacheId.isEmpty() || !pageCacheId.equals(store.pageCacheId());
  }

  /** Offset up to which bytes are known to be fsynced. */
  public long durable() {
    return durable;
  }

  /** Returns the error message for an AOF that has lost fsynced data at its end. */
  public String describeLostTail(long end) {
    return "the AOF ends before offset "
        + durable
        + ", up to which it had been fsynced: "
        + (durable - end)
        + " bytes are lost";
  }

  /** The offset of the last shutdown if it was clean, otherwise -1. */
  public long cleanStop() {
    return cleanStop;
  }
}
