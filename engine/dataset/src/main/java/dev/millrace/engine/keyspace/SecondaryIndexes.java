package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Relocation;
import dev.millrace.engine.struct.Tree;

/**
 * One database's secondary indexes: a {@link Tree} for each value type that asks for one. The type
 * maintains the elements. This class flushes, exchanges and defragments the trees with their
 * database.
 *
 * <p>Owned by: executor thread.
 */
final class SecondaryIndexes {
  private final SlabAllocator memory;
  private final Tree tree;
  private long[] states = new long[EntryStore.TYPES];

  SecondaryIndexes(SlabAllocator memory) {
    this.memory = memory;
    this.tree = new Tree(memory, Long::compare);
  }

  boolean has(int type) {
    return states[type] != 0;
  }

  long of(int type) {
    if (states[type] == 0) {
      states[type] = memory.allocateZeroed(Tree.STATE_BYTES);
    }
    return states[type];
  }

  /** Frees the state of an index, but not its nodes. */
  void drop(int type) {
    memory.free(states[type]);
    states[type] = 0;
  }

  /** See {@link Tree#compact}. */
  long compact(int type, long rank, BlockMover mover) {
    if (states[type] == 0) {
      return 0;
    }
    if (type == Entry.HASH && rank == 0) {
      // Only the values of plugins keep the address of their index.
      states[type] = mover.compact(states[type]);
    }
    tree.load(states[type]);
    long next = tree.compact(rank, mover, Relocation.NONE);
    tree.store(states[type]);
    return next;
  }

  /** The lowest type from this one on that has an index, or -1. */
  int next(int type) {
    for (int each = type; each < states.length; each++) {
      if (states[each] != 0) {
        return each;
      }
    }
    return -1;
  }

  void clear(LazyFree lazyFree) {
    for (int type = next(0); type >= 0; type = next(type)) {
      Tree flushed = new Tree(memory, Long::compare);
      flushed.load(states[type]);
      lazyFree.release(effort -> flushed.freeSome(effort, _ -> {}));
      drop(type);
    }
  }

  void exchange(SecondaryIndexes other) {
    long[] ours = states;
    states = other.states;
    other.states = ours;
  }
}
