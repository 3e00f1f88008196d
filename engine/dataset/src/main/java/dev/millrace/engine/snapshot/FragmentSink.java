package dev.millrace.engine.snapshot;

import dev.millrace.engine.value.SliceSink;

/**
 * Writes a large value as {@link Fragment}s while a snapshot saves it incrementally. The value's
 * outline, called the frame, is written first. The frame has gaps that are filled later; see {@link
 * SliceSink}.
 *
 * <p>Each fragment carries a section number, so that the fragments can be sorted into file order.
 * Section 0 is the part of the frame before the first gap, section 1 is the first gap, section 2 is
 * the next part of the frame, and so on.
 *
 * <p>Owned by: executor thread.
 */
final class FragmentSink extends ChannelSink implements SliceSink {
  private static final long NO_RANGE = -1;

  private final int value;
  private int frameGap;

  // The gap and the end position from the last call to atRange(). A range that starts exactly there
  // is appended to the same fragment.
  private int rangeGap;
  private long rangeEnd = NO_RANGE;

  /** Starts a value; {@code value} is an ID that is unique within the snapshot. */
  FragmentSink(SnapshotChannel channel, int value) {
    super(channel);
    this.value = value;
    channel.beginFragment(value, Fragment.PLACED, frameGap, 0, 0);
  }

  @Override
  SnapshotLane lane() {
    channel.continueValue(value);
    return SnapshotLane.SLICES;
  }

  @Override
  public int leaveGap() {
    frameGap += 2;
    atKey(frameGap, 0, 0);
    return frameGap - 1;
  }

  @Override
  public void atRange(int gap, long from, long to) {
    if (gap != rangeGap || from != rangeEnd) {
      atKey(gap, 0, from);
    }
    rangeGap = gap;
    rangeEnd = to;
  }

  @Override
  public void atKey(int gap, long high, long low) {
    rangeEnd = NO_RANGE;
    channel.beginFragment(value, Fragment.PLACED, gap, high, low);
  }

  @Override
  public void beginString(long bytes) {
    channel.part(lane(), SnapshotChunk.PART_STRING, bytes);
  }

  @Override
  public void stringBytes(long address, long bytes) {
    channel.bytes(lane(), address, bytes);
  }

  @Override
  void end() {
    channel.beginFragment(value, Fragment.LAST, Integer.MAX_VALUE, 0, 0);
    super.end();
    channel.completeValue();
  }
}
