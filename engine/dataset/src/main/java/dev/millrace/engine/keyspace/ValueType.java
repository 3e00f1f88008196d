package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.struct.Dict;

/**
 * The type-specific operations that the keyspace needs. The keyspace moves and copies a value's
 * inline part (see {@link Entry}) as plain bytes. The type handles only external memory, and only
 * for entries that it marked as external.
 *
 * <p>Registered once per type by {@link Keyspace#register}. Owned by: executor thread.
 */
public interface ValueType {
  /** The type's name, as reported by TYPE. */
  String name();

  /** The value's encoding, as reported by OBJECT ENCODING. */
  String encodingName(long entry);

  /** The allocated size of the value's external memory. */
  long externalBytes(long entry);

  /**
   * The approximate number of blocks to free. A value with more than {@link LazyFree#EAGER_EFFORT}
   * is freed incrementally.
   */
  long freeEffort(long entry);

  /** Whether a snapshot is still reading the value's external memory, which delays freeing. */
  default boolean isBeingSaved(long entry) {
    return false;
  }

  /**
   * Frees part of an unreachable value's external memory.
   *
   * @param effort the approximate number of blocks to free
   * @return whether more remains
   */
  boolean freeSome(long entry, int effort);

  /**
   * The state address (see {@link Dict#store}) of the dict used for member lookups, or 0 if the
   * value has none.
   */
  default long membersDict(long entry) {
    return 0;
  }

  /**
   * Deletes some expired fields, and the key if it becomes empty. Called only for an entry that
   * {@link Entry#hasExpiringFields}.
   *
   * @param effort the approximate number of fields to examine
   * @return the number deleted
   */
  default int expireSome(Database database, long entry, int effort) {
    return 0;
  }

  /**
   * Defragments a few of the value's external blocks. The logical content does not change, so
   * {@link Database#aboutToChange} is not called.
   *
   * @param cursor the resume position, advanced by this step
   * @return whether more steps are needed
   */
  boolean compact(long entry, CompactionCursor cursor, BlockMover mover);

  /**
   * Gives a copy its own external memory.
   *
   * @param from the original
   * @param to a new entry whose inline value is byte for byte the original's, and still refers to
   *     the original's memory
   */
  void duplicate(long from, long to);
}
