package dev.millrace.aof;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/** Receives the stream of a recovery, segment by segment. */
@FunctionalInterface
public interface ReplayTarget {
  /**
   * Receives complete commands starting at {@code offset}. The bytes are mapped read-only and valid
   * only during the call.
   */
  void replay(long offset, MemorySegment bytes) throws IOException;
}
