package dev.millrace.engine.value;

import dev.millrace.engine.struct.BlockWalks;
import dev.millrace.engine.struct.Walk;

/**
 * Receives a large value that a snapshot saves in several steps. If a command is about to modify an
 * unsaved part of the value, that part is saved immediately. Parts can therefore arrive in any
 * order, and the snapshot thread sorts them.
 *
 * <p>The caller first writes the value's outline (the frame), and leaves a gap for each large
 * section. For a long string, the outline is the length, and the gap is for the bytes. The caller
 * then fills the gaps: for each part, it sets the position and writes the data. If the order does
 * not matter, as in a set, the caller needs no gaps and simply appends.
 *
 * <p>Owned by: executor thread.
 */
public interface SliceSink extends ValueSink {
  /** Leaves a gap at the current output position, to be filled later. Returns the gap's ID. */
  int leaveGap();

  /**
   * Starts filling part of a gap that {@link #leaveGap} left in the output. The next writes supply
   * the range {@code [from, to)} of that gap. The caller chooses the unit, such as bytes.
   */
  void atRange(int gap, long from, long to);

  /**
   * Starts a new part within a gap (see {@link #leaveGap}). The next writes go to this part.
   * Together, {@code high} and {@code low} form an unsigned 128-bit sort key, which determines the
   * order of the parts. Each part of a gap must have a different sort key.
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
