package dev.millrace.engine.struct;

import dev.millrace.engine.memory.BlockMover;

/** Moves the entries of a {@link Dict} or the items of a {@link Tree} during defragmentation. */
@FunctionalInterface
public interface Relocation {
  /** Moves nothing. Use when another structure is responsible for moving the entries. */
  Relocation NONE = (entry, mover) -> entry;

  /**
   * Moves entries and updates nothing else. Use when the dict or tree being defragmented holds the
   * only pointer to each entry.
   */
  Relocation UNSHARED = (entry, mover) -> mover.compact(entry);

  /**
   * Moves an entry if the mover selects it. The dict or tree being defragmented updates its own
   * pointer afterwards, and must not be accessed during this call. The implementation must update
   * all other pointers to the entry.
   *
   * @return the entry's current address
   */
  long relocate(long entry, BlockMover mover);

  /**
   * Whether defragmentation must call {@link #relocate} for each entry. False only for {@link
   * #NONE}.
   */
  @SuppressWarnings("ReferenceEquality") // identity comparison is intended
  default boolean movesEntries() {
    return this != NONE;
  }
}
