package dev.millrace.engine.struct;

import dev.millrace.engine.memory.BlockMover;

/** Moves the entries of a {@link Dict} or the items of a {@link Tree} during a compaction. */
@FunctionalInterface
public interface Relocation {
  /** For a structure whose entries are moved by way of another one. */
  Relocation NONE = (entry, mover) -> entry;

  /** For entries to which nothing but the structure refers. */
  Relocation UNSHARED = (entry, mover) -> mover.compact(entry);

  /**
   * May move an entry, and then replaces all references to it outside the calling structure, which
   * it must not use.
   *
   * @return the entry's address, old or new
   */
  long relocate(long entry, BlockMover mover);

  /** Whether this is not {@link #NONE}, so that entries have to be visited. */
  @SuppressWarnings("ReferenceEquality") // that very constant
  default boolean movesEntries() {
    return this != NONE;
  }
}
