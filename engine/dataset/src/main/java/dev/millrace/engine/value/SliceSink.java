package dev.millrace.engine.value;

import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.Walk;

/**
 * Receives a value that a snapshot saves incrementally. Parts may arrive in any order, because a
 * part that is about to be modified is emitted immediately. The snapshot thread sorts the parts.
 *
 * <p>The caller first writes the value's outline (the frame), leaving a gap for each large section.
 * It then fills the gaps, giving each part's position before its data. If the order of the parts
 * does not matter, the caller needs no gaps and simply appends.
 *
 * <p>Owned by: executor thread.
 */
public interface SliceSink extends ValueSink {
  /** Leaves a gap at the current output position, to be filled later. Returns the gap's ID. */
  int leaveGap();

  /**
   * Places the data written next at {@code [from, to)} within a gap from {@link #leaveGap}. The
   * caller chooses the unit of the range.
   */
  void atRange(int gap, long from, long to);

  /**
   * Places the data written next within a gap from {@link #leaveGap}. Its position is given by a
   * unique unsigned 128-bit sort key.
   */
  void atKey(int gap, long high, long low);

  /** Starts a string whose content is supplied through {@link #stringBytes}. */
  void beginString(long bytes);

  /** Writes part of the current string. */
  void stringBytes(long address, long bytes);

  /**
   * Starts saving a large memory block as an RDB string. The returned {@link Walk} writes the bytes
   * incrementally.
   */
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
