package dev.millrace.aof.read;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/** Receives the commands of an AOF that is being replayed, one segment at a time. */
@FunctionalInterface
public interface ReplayTarget {
  /**
   * Receives complete commands starting at {@code offset}. The bytes are mapped read-only and valid
   * only during the call.
   */
  void replay(long offset, MemorySegment bytes) throws IOException;
}
