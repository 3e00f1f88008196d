package dev.millrace.engine.struct;

import dev.millrace.engine.memory.BlockMover;

/** Moves the entries of a {@link Dict} or the items of a {@link Tree} during defragmentation. */
@FunctionalInterface
public interface Relocation {
  /** Moves nothing. Use when another structure is responsible for moving the entries. */
  Relocation NONE = (entry, mover) -> entry;

  /**
   * Moves entries without updating other references. Use when only the calling structure points to
   * them.
   */
  Relocation UNSHARED = (entry, mover) -> mover.compact(entry);

  /**
   * Optionally moves an entry and updates all references to it outside the calling structure. Must
   * not access that structure.
   *
   * @return the entry's current address
   */
  long relocate(long entry, BlockMover mover);

  /** Whether entries may be moved and so have to be visited. False only for {@link #NONE}. */
  @SuppressWarnings("ReferenceEquality") // identity comparison is intended
  default boolean movesEntries() {
    return this != NONE;
  }
}
