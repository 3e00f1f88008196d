package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.struct.Dict;
import dev.millrace.engine.struct.DictClear;
import dev.millrace.engine.struct.DictWalks;
import dev.millrace.engine.struct.EntryVisitor;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally frees a flushed database in cluster mode, where each hash slot has its own dict. A
 * snapshot that began before the flush still receives the flushed entries.
 *
 * <p>Owned by: executor thread.
 */
final class FlushedSlots implements LazyFree.Flushed {
  private final SlabAllocator memory;
  private final DictWalks dictWalks;
  private final long states;
  private final @Nullable SlotWalk walk;
  private int next;
  private @Nullable DictClear current;

  FlushedSlots(SlabAllocator memory, DictWalks dictWalks, long states, @Nullable SlotWalk walk) {
    this.memory = memory;
    this.dictWalks = dictWalks;
    this.states = states;
    this.walk = walk;
  }

  @Override
  public boolean freeStep(int buckets, EntryVisitor free) {
    if (current == null) {
      current = takeNext();
    }
    if (current != null && !current.freeStep(buckets, free)) {
      current = null;
    }
    if (current != null || next < SlotHashing.SLOTS) {
      return true;
    }
    memory.free(states);
    return false;
  }

  private @Nullable DictClear takeNext() {
    while (next < SlotHashing.SLOTS) {
      int slot = next++;
      if (walk != null) {
        walk.begin(slot);
      }
      long state = SlotTables.state(states, slot);
      if (Dict.isStored(state)) {
        return DictClear.resume(memory, state, dictWalks);
      }
    }
    return null;
  }
}
