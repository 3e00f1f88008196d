package dev.millrace.aof.format;

import java.lang.foreign.MemorySegment;

/** Knows where commands end. Supplied from outside, because this module does not parse RESP. */
public interface StreamScanner {
  /**
   * How much of {@code bytes}, which begin at a command boundary outside any transaction, is made
   * of whole units: single commands, or a transaction from its MULTI to its EXEC. Everything from
   * the returned position on is incomplete or is no command at all.
   *
   * @param bytes stream bytes; may be mapped, and longer than an int counts
   * @return a position in {@code [0, bytes.byteSize()]}
   */
  long wholeUnitsEnd(MemorySegment bytes);

  /**
   * Where the command that begins at {@code from} ends; -1 if it is incomplete or not a command.
   */
  long commandEnd(MemorySegment bytes, long from);
}
