package dev.millrace.engine.value;

import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.Walk;

/**
 * Receives a value that a snapshot saves incrementally. Parts may arrive in any order, because a
 * part that is about to be modified is emitted immediately; the snapshot thread sorts them.
 *
 * <p>A type first writes the value's skeleton (its frame), leaving a gap for each large part. It
 * then fills the gaps, stating each part's position first. A type with unordered parts needs no
 * gaps and simply appends.
 *
 * <p>Owned by: executor thread.
 */
public interface SliceSink extends ValueSink {
  /** Leaves a gap in the frame, and returns its number. */
  int leaveGap();

  /** Places the following data at {@code [from, to)} within a gap, in type-defined units. */
  void atRange(int gap, long from, long to);

  /** Places the following data within a gap, sorted by a unique unsigned 128-bit key. */
  void atKey(int gap, long high, long low);

  /** Starts a string whose content is supplied through {@link #stringBytes}. */
  void beginString(long bytes);

  /** Writes part of the current string. */
  void stringBytes(long address, long bytes);

  /** Adds a large block to the frame as a string, and returns the walk that emits its bytes. */
  default Walk stringInSlices(BlockWalks walks, long block, long length) {
    beginString(length);
    int gap = leaveGap();
    return walks.start(
        block,
        length,
        (offset, address, bytes) -> {
          atRange(gap, offset, offset + bytes);
          stringBytes(address, bytes);
        });
  }
}
