package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.BlockWalks;

/**
 * The {@link ValueType} for strings. Only a {@link Entry#BLOB} string owns memory outside its
 * entry. Owned by: executor thread.
 */
final class StringType implements ValueType {
  private final SlabAllocator memory;
  private final BlockWalks walks;

  StringType(SlabAllocator memory, BlockWalks walks) {
    this.walks = walks;
    this.memory = memory;
  }

  @Override
  public String name() {
    return "string";
  }

  @Override
  public String encodingName(long entry) {
    return switch (Entry.encoding(entry)) {
      case Entry.INT -> "int";
      case Entry.EMBSTR -> "embstr";
      default -> "raw";
    };
  }

  @Override
  public long externalBytes(long entry) {
    return memory.accountedBytesOf(Entry.valueAddress(entry));
  }

  @Override
  public long freeEffort(long entry) {
    return 1;
  }

  @Override
  public boolean isBeingSaved(long entry) {
    return walks.isWalked(Entry.valueAddress(entry));
  }

  @Override
  public boolean freeSome(long entry, int effort) {
    memory.free(Entry.valueAddress(entry));
    return false;
  }

  @Override
  public void duplicate(long from, long to) {
    long length = Entry.valueLength(from);
    long blob = memory.allocate(length);
    Memory.copy(Entry.valueAddress(from), blob, length);
    Memory.putLong(Entry.inlineAddress(to), blob);
  }

  @Override
  public boolean compact(long entry, CompactionCursor cursor, BlockMover mover) {
    mover.compactAt(Entry.inlineAddress(entry));
    return false;
  }
}
