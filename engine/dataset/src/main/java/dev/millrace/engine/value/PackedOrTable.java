package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.CompactionCursor;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Walk;
import java.io.IOException;

/**
 * The base class of hashes, sets and sorted sets. A small value is a listpack or intset ({@link
 * Packed}). A large value is a hash table ({@link ItemTable}), whose state is stored in the key's
 * entry, at the start of the value area.
 *
 * <p>Owned by: executor thread.
 */
public abstract class PackedOrTable implements StoredType, ValueLoader {
  /** Saves and loads the values of one type. */
  public interface Rdb extends ValueLoader {
    void save(long entry, ValueSink to);

    Walk startSaving(long entry, ValueSink to);
  }

  public final Packed packed;

  protected PackedOrTable(SlabAllocator memory) {
    this.packed = new Packed(memory);
  }

  protected abstract boolean isTable(long entry);

  /** Returns the reusable view through which hashtable-encoded values are accessed. */
  protected abstract ItemTable table();

  protected abstract Rdb rdb();

  @Override
  public long externalBytes(long entry) {
    return isTable(entry) ? table().externalBytes(entry) : packed.externalBytes(entry);
  }

  @Override
  public long freeEffort(long entry) {
    return isTable(entry) ? ItemTable.size(entry) : 1;
  }

  @Override
  public boolean freeSome(long entry, int effort) {
    if (isTable(entry)) {
      return table().freeSome(entry, effort);
    }
    packed.free(entry);
    return false;
  }

  @Override
  public boolean isSavedInSlices(long entry, long bytesMax) {
    return isTable(entry)
        && (ItemTable.size(entry) > MAX_ELEMENTS_PER_STEP || ItemTable.itemBytes(entry) > bytesMax);
  }

  @Override
  public boolean isBeingSaved(long entry) {
    return isTable(entry) && table().walks().isWalked(Entry.inlineAddress(entry));
  }

  @Override
  public boolean compact(long entry, CompactionCursor cursor, BlockMover mover) {
    if (isTable(entry)) {
      return compactTable(entry, cursor, mover);
    }
    mover.compactAt(Entry.inlineAddress(entry));
    return false;
  }

  /** As {@link #compact}, for a table-encoded value. */
  protected boolean compactTable(long entry, CompactionCursor cursor, BlockMover mover) {
    ItemTable table = table();
    table.open(entry);
    table.compact(cursor, mover, Relocation.UNSHARED);
    table.store(entry);
    return cursor.part() < ItemTable.COMPACTION_PHASES;
  }

  @Override
  public void save(long entry, ValueSink to) {
    rdb().save(entry, to);
  }

  @Override
  public Walk startSaving(long entry, SliceSink to) {
    return rdb().startSaving(entry, to);
  }

  @Override
  public boolean reads(int rdbType) {
    return rdb().reads(rdbType);
  }

  @Override
  public long load(
      int rdbType,
      ValueSource from,
      Database database,
      long keyAddress,
      int keyLength,
      long hash,
      long expireAtMillis)
      throws IOException {
    return rdb().load(rdbType, from, database, keyAddress, keyLength, hash, expireAtMillis);
  }
}
