package dev.millrace.engine.value.stream;

/** The fields and values of an entry that is being added to a stream. */
public interface StreamFields {
  /** Number of field/value pairs. */
  int fields();

  /** Address of a field or value: part 2i is field i, and part 2i + 1 is its value. */
  long address(int part);

  /** Length of a field or value, indexed as in {@link #address}. */
  int length(int part);
}
