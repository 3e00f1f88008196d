package dev.millrace.engine.value;

/**
 * Receives a value's RDB parts from {@link StoredType#save}, for a snapshot or a DUMP payload.
 *
 * <p>Addresses are read only during the call. These methods never throw; failures are reported
 * separately and end the snapshot.
 *
 * <p>Owned by: executor thread.
 */
public interface ValueSink {
  /** Begins the value: its type byte, which RDB writes before the key. */
  void type(int rdbType);

  /** Writes an unsigned number in RDB's length encoding. */
  void length(long value);

  /** A string in RDB's string encoding, compressed or written as a number where that is shorter. */
  void string(long address, long bytes);

  /** Writes a number as a decimal string. */
  void integer(long value);

  /** Writes eight little-endian bytes, such as a binary double or a timestamp. */
  void eightBytes(long bits);

  /** Writes bytes verbatim. */
  void raw(long address, long bytes);

  /**
   * Appends data to a value that its RDB type cannot represent. A snapshot stores it as an aux
   * field, and a DUMP payload between the value and the footer. Other servers ignore both.
   */
  default void annotation(long address, long bytes) {}
}
