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
  /** Begins the value by writing its type byte. In an RDB, that byte precedes the key. */
  void type(int rdbType);

  /** Writes an unsigned number in RDB's length encoding. */
  void length(long value);

  /** Writes an RDB string. It is compressed or integer-encoded if that saves space. */
  void string(long address, long bytes);

  /** Writes a number as a decimal string. */
  void integer(long value);

  /** Writes eight little-endian bytes, such as a binary double or a timestamp. */
  void eightBytes(long bits);

  /** Writes bytes verbatim. */
  void raw(long address, long bytes);

  /**
   * Attaches extra data to the value, for information that the RDB type cannot represent. A
   * snapshot stores the data as an aux field. A DUMP payload stores it between the value and the
   * footer. Redis and Valkey ignore the data in both cases.
   */
  default void annotation(long address, long bytes) {}
}
