package dev.millrace.engine.cluster.state;

import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The last {@link SlotRecord} in this node's replication stream. It may be uncommitted or outdated.
 *
 * <p>Owned by: executor thread.
 */
public final class StoredRecord {
  private final BitSet migrating = new BitSet();
  private @Nullable RecordStore store;
  private String text = "";
  private @Nullable SlotRecord record;

  /** Called at the start if this node has voters. */
  public void attach(RecordStore stream) {
    store = stream;
  }

  boolean isKept() {
    return store != null;
  }

  RecordStore store() {
    return Objects.requireNonNull(store);
  }

  /** Returns null if there is none, or if it is blank. */
  @Nullable SlotRecord get() {
    String latest = store == null ? "" : store.latest();
    if (!latest.equals(text)) {
      record = SlotRecord.parse(latest);
      migrating.clear();
      if (record != null) {
        record.moves(SlotMove.Kind.MIGRATING).forEach(move -> migrating.or(move.slots()));
      }
    }
    // The same instance makes the next comparison immediate.
    text = latest;
    return record == null || record.basis() == SlotRecord.Basis.BLANK ? null : record;
  }

  /** Whether the record lists a slot as MIGRATING. */
  public boolean isMigrating(int slot) {
    return get() != null && migrating.get(slot);
  }
}
