package dev.millrace.engine.keyspace;

import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.struct.Dict;

/**
 * The type-specific operations that the keyspace needs.
 *
 * <p>A value has an inline part inside its {@link Entry}, which the keyspace moves and copies as
 * plain bytes. A value may also own memory outside the entry. Its type then marks the entry as
 * external. A {@code ValueType} manages only this external memory.
 *
 * <p>Registered once per type by {@link Keyspace#register}. Owned by: executor thread.
 */
public interface ValueType {
  /** The type's name, as reported by TYPE. */
  String name();

  /** The value's encoding, as reported by OBJECT ENCODING. */
  String encodingName(long entry);

  /** The number of bytes allocated for the value outside its entry. */
  long externalBytes(long entry);

  /**
   * Estimates the number of memory blocks to free. A value with more than {@link
   * LazyFree#EAGER_EFFORT} blocks is freed incrementally.
   */
  long freeEffort(long entry);

  /**
   * Whether a snapshot is still reading the value's external memory. If so, that memory cannot be
   * freed yet.
   */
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
   * If the value keeps its members in a dict, returns the off-heap address of that dict (see {@link
   * Dict#store}). Otherwise returns 0.
   */
  default long membersDict(long entry) {
    return 0;
  }

  /**
   * Deletes some expired fields, and deletes the key if no field remains. Called only if {@link
   * Entry#hasExpiringFields} is true.
   *
   * @param effort the most fields to delete
   * @return the number of fields deleted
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
   * Completes a deep copy of a value by duplicating its external memory.
   *
   * @param from the original entry
   * @param to the new entry; its inline value was copied byte for byte, so it still points to the
   *     original's memory
   */
  void duplicate(long from, long to);

  /** Called after RENAME, MOVE or COPY has stored a value under a key. */
  default void attached(Database database, long entry) {}

  /**
   * Called when a plugin's value with external memory leaves its key: it is deleted, overwritten,
   * renamed or moved. It may be freed much later. A flush does not call this method, and drops the
   * {@link Database#secondaryIndex} instead.
   */
  default void detached(long entry) {}

  /** Called before RENAME, while the entry still has its old key. */
  default void renaming(Database database, long entry, long keyAddress, int keyLength) {}
}
