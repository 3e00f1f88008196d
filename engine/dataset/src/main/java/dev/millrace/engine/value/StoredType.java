package dev.millrace.engine.value;

import dev.millrace.engine.keyspace.ValueType;
import dev.millrace.engine.struct.Walk;

/**
 * A type of value that can be written to an RDB. {@link ValueLoader} reads it back.
 *
 * <p>Owned by: executor thread.
 */
public interface StoredType extends ValueType {
  /**
   * The approximate maximum number of elements that a snapshot copies in one step. Copying this
   * many takes under a millisecond.
   */
  long MAX_ELEMENTS_PER_STEP = 8192;

  /** Writes the type byte and the value in an RDB version 10 encoding. */
  void save(long entry, ValueSink to);

  /** Like {@link #save}, but leaves out references to other keys, as DUMP does. */
  default void saveUnlinked(long entry, ValueSink to) {
    save(entry, to);
  }

  /**
   * Whether a snapshot saves the value incrementally through {@link #startSaving}.
   *
   * @param bytesMax the largest size that is copied in one step
   */
  default boolean isSavedInSlices(long entry, long bytesMax) {
    return false;
  }

  /**
   * Starts saving the value as it is now, while commands continue to modify it. This method writes
   * only the value's outline, such as its length (see {@link SliceSink}). The returned {@link Walk}
   * then writes the content part by part. A part that is about to change is written early. {@link
   * #isBeingSaved} is true until {@link Walk#advance} returns false.
   */
  default Walk startSaving(long entry, SliceSink to) {
    throw new UnsupportedOperationException(name() + " is saved at once");
  }
}
