package dev.millrace.engine.value;

import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.struct.ListpackValidation;
import dev.millrace.engine.struct.ShortBackLengths;
import java.io.IOException;

/**
 * Supplies a value's RDB parts to {@link ValueLoader#load}, from a snapshot or a RESTORE payload.
 * Reads throw {@link IOException} if the input is malformed, truncated or unreadable. The loader
 * must then free what it has allocated and rethrow.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
public interface ValueSource {
  /** Tells whether bytes are a listpack that can be traversed safely. */
  @FunctionalInterface
  interface Framing {
    boolean isIntact(long address, long bytes);
  }

  /**
   * Reads a non-negative number in RDB length encoding, such as an element count. The number may be
   * corrupt, so do not use it to preallocate memory. Allocate as the elements are read instead.
   */
  long length() throws IOException;

  /** Reads a length-encoded number that may use all 64 bits, signed or unsigned. */
  default long number() throws IOException {
    return length();
  }

  /**
   * Reads and decompresses a string. It is available through {@link #address} and {@link #bytes}
   * until the next read, or until {@link Staging#copy} has stored it.
   */
  void string() throws IOException;

  /** Like {@link #string}, for a listpack. Throws if its framing is broken. */
  default void listpack() throws IOException {
    listpack(ListpackValidation::isValid);
  }

  /** Like {@link #listpack()}, with a check that includes {@link ListpackValidation}. */
  default void listpack(Framing framing) throws IOException {
    string();
    if (!framing.isIntact(address(), bytes())) {
      widenBackLengths();
      if (!framing.isIntact(address(), bytes())) {
        throw new ValueFormatException("a corrupt listpack");
      }
    }
  }

  /** Replaces the last {@link #string} by the result of {@link ShortBackLengths#widen}. */
  default void widenBackLengths() {}

  /** The address of the last {@link #string}. */
  long address();

  /** The length of the last {@link #string}. */
  long bytes();

  /** Reads eight little-endian bytes. */
  long eightBytes() throws IOException;

  /** Reads one unsigned byte. */
  int oneByte() throws IOException;

  /**
   * Reads the value's next {@link ValueSink#annotation}. As with {@link #string}, the result is
   * available through {@link #address} and {@link #bytes}.
   *
   * @return false if there are no more annotations
   */
  default boolean annotation() throws IOException {
    return false;
  }

  /** Whether this is a RESTORE payload, whose content is validated as well as its framing. */
  boolean isUntrusted();

  /**
   * Returns the field names of a hash template defined earlier in the snapshot.
   *
   * @throws ValueFormatException if it is undefined, as in a RESTORE payload
   */
  byte[][] template(long id) throws IOException;
}
