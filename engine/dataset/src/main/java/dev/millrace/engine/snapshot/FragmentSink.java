package dev.millrace.engine.snapshot;

import dev.millrace.engine.value.SliceSink;

/**
 * Writes a large value to a snapshot in pieces ({@link Fragment}s). The caller first writes an
 * outline of the value, called the frame, and leaves gaps to fill later (see {@link SliceSink}).
 * For a long string, the frame is the length, and one gap takes the bytes.
 *
 * <p>The sections of the value are numbered in file order: frame 0, gap 1, frame 2, gap 3, and so
 * on. Fragments are later sorted by their section number.
 *
 * <p>Owned by: executor thread.
 */
final class FragmentSink extends ChannelSink implements SliceSink {
  private static final long NO_RANGE = -1;

  private final int value;
  private int frameGap;

  // The "gap" and "to" arguments of the last atRange() call. If the next call continues from that
  // position, no new fragment is needed.
  private int rangeGap;
  private long rangeEnd = NO_RANGE;

  /**
   * Starts writing one large value to the snapshot.
   *
   * @param value an ID for the value, unique within the snapshot
   */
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
