package dev.millrace.engine.struct;

import dev.millrace.engine.memory.BlockMover;

/** Moves the entries of a {@link Dict} or the items of a {@link Tree} during a compaction. */
@FunctionalInterface
public interface Relocation {
  /** For a structure whose entries are relocated through another structure. */
  Relocation NONE = (entry, mover) -> entry;

  /** For entries that only this structure references. */
  Relocation UNSHARED = (entry, mover) -> mover.compact(entry);

  /**
   * Optionally moves an entry and updates all references to it outside the calling structure. Must
   * not access that structure.
   *
   * @return the entry's current address
   */
  long relocate(long entry, BlockMover mover);

  /** Whether this is not {@link #NONE}, so that entries have to be visited. */
  @SuppressWarnings("ReferenceEquality") // identity comparison is intended
  default boolean movesEntries() {
    return this != NONE;
  }
}
