package dev.millrace.tools.backup;

import dev.millrace.aof.format.TimeMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/**
 * Appends a replication stream to a branch of a backup, byte for byte (L1), and decides where its
 * segments end: always between units. A subclass stores the bytes.
 *
 * <p>Owned by: one thread.
 */
abstract class BranchWriter implements AutoCloseable {
  static final long SEGMENT_BYTES = 64L << 20;
  static final Duration SEGMENT_AGE = Duration.ofHours(1);

  private final InstantSource clock;
  private final UnitFramer framer = new UnitFramer();
  private long segmentStart;
  private long segmentStartMillis;
  private long written;
  private long unitEnd;
  private long cutAt = -1;

  /** Continues at {@code end} the segment that begins at {@code start}. */
  BranchWriter(long start, long end, InstantSource clock) {
    this.clock = clock;
    segmentStart = start;
    segmentStartMillis = clock.millis();
    written = end;
    unitEnd = end;
  }

  /** The local file that the open segment's bytes are appended to. */
  abstract FileChannel segmentFile();

  /** Finishes the open segment at {@link #received}, and opens the next one. */
  abstract void nextSegment() throws IOException;

  /** Makes all complete units and these times durable, at once or with the next upload. */
  abstract void commit(List<TimeMark> marks) throws IOException;

  /** The offset up to which the stream is durable. */
  abstract long committed();

  /** Whether a segment begins at this offset already, by this writer or an earlier one. */
  abstract boolean hasCutAt(long offset);

  /** Starts a base at an offset that was passed to {@link #cutAt}. */
  abstract NewBase newBase(long offset);

  /** Drops an incomplete unit, and may drop those that were not committed. */
  @Override
  public abstract void close() throws IOException;

  /** Appends the next bytes of the stream. */
  void append(byte[] bytes, int length) throws IOException {
    int from = 0;
    long lastEnd = unitEnd;
    for (int end = framer.nextUnitEnd(bytes, 0, length);
        end >= 0;
        end = framer.nextUnitEnd(bytes, end, length)) {
      long offset = written + end - from;
      if (offset == cutAt || offset - segmentStart >= SEGMENT_BYTES) {
        write(segmentFile(), ByteBuffer.wrap(bytes, from, end - from));
        from = end;
        wroteUnitsUpTo(offset);
        roll();
      }
      lastEnd = offset;
    }
    write(segmentFile(), ByteBuffer.wrap(bytes, from, length - from));
    written += length - from;
    // Advance only after the write, so that a failed write is never committed.
    unitEnd = lastEnd;
  }

  final void wroteUnitsUpTo(long offset) {
    written = offset;
    unitEnd = offset;
  }

  /**
   * Finishes a segment that has been open for long, which bounds its index and its tail objects.
   */
  void rollIfOld() throws IOException {
    if (written == unitEnd && hasPassed(SEGMENT_AGE, segmentStartMillis)) {
      roll();
    }
  }

  /** Whether the period has elapsed. A clock set back by that much counts too, to avoid a stall. */
  final boolean hasPassed(Duration period, long sinceMillis) {
    return Math.abs(clock.millis() - sinceMillis) >= period.toMillis();
  }

  /** Makes a segment begin at this offset, for a base; false if the stream has passed it. */
  boolean cutAt(long offset) throws IOException {
    cutAt = offset;
    if (offset == unitEnd && written == unitEnd) {
      roll();
    }
    return offset > written || offset == segmentStart;
  }

  final void roll() throws IOException {
    nextSegment();
    segmentStart = unitEnd;
    segmentStartMillis = clock.millis();
  }

  /** Where the open segment begins. */
  final long segmentStart() {
    return segmentStart;
  }

  /** Where the last complete unit ends. */
  final long received() {
    return unitEnd;
  }

  boolean takeAckRequest() {
    return framer.takeAckRequest();
  }

  static void write(FileChannel file, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      file.write(bytes);
    }
  }
}
