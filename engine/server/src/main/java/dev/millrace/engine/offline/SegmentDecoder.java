package dev.millrace.engine.offline;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/** Decodes a replication stream where it lies, piece by piece. */
public interface SegmentDecoder {
  /** The end offset of the last complete command. */
  long offset();

  /** Decodes the complete commands in off-heap memory that begins at {@link #offset}. */
  void decodeInPlace(MemorySegment bytes) throws IOException;

  /** Whether it needs no further segment. */
  default boolean isDone() {
    return false;
  }
}
