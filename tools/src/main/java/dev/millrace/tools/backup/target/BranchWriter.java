package dev.millrace.tools.backup.target;

import dev.millrace.aof.format.TimeMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/**
 * Appends a replication stream to a backup, byte for byte (law L1), and splits it into segments. A
 * segment never ends inside a command or transaction. A subclass stores the bytes.
 *
 * <p>Owned by: one thread.
 */
public abstract class BranchWriter implements AutoCloseable {
  public static final long SEGMENT_BYTES = 64L << 20;
  public static final Duration SEGMENT_AGE = Duration.ofHours(1);

  private final InstantSource clock;
  private final UnitFramer framer = new UnitFramer();
  private long segmentStart;
  private long segmentStartMillis;
  private long written;
  private long unitEnd;
  private long rollAt = -1;

  /**
   * Creates a writer whose open segment already covers the offsets {@code start} to {@code end}.
   */
  BranchWriter(long start, long end, InstantSource clock) {
    this.clock = clock;
    segmentStart = start;
    segmentStartMillis = clock.millis();
    written = end;
    unitEnd = end;
  }

  /** The local file that the open segment's bytes are appended to. */
  abstract FileChannel segmentFile();

  /**
   * Ends the open segment after its last complete command or transaction (see {@link #received}),
   * and opens the next segment.
   */
  abstract void nextSegment() throws IOException;

  /**
   * Persists the given timestamps and all complete commands and transactions. A directory stores
   * them immediately, and a bucket stores them with the next upload.
   */
  public abstract void commit(List<TimeMark> marks) throws IOException;

  /** The offset up to which the stream is durable. */
  public abstract long committed();

  /** Whether a segment already begins at this offset. Segments of earlier writers count too. */
  public abstract boolean hasSegmentAt(long offset);

  /**
   * Starts storing a base snapshot. The caller must first call {@link #rollAt} with the same
   * offset.
   */
  public abstract NewBase newBase(long offset);

  /**
   * Closes the writer and discards any incomplete command or transaction. Uncommitted data may be
   * discarded too.
   */
  @Override
  public abstract void close() throws IOException;

  /** Appends the next bytes of the stream. */
  public void append(byte[] bytes, int length) throws IOException {
    int from = 0;
    long lastEnd = unitEnd;
    for (int end = framer.nextUnitEnd(bytes, 0, length);
        end >= 0;
        end = framer.nextUnitEnd(bytes, end, length)) {
      long offset = written + end - from;
      if (offset == rollAt || offset - segmentStart >= SEGMENT_BYTES) {
        write(segmentFile(), ByteBuffer.wrap(bytes, from, end - from));
        from = end;
        wroteUnitsUpTo(offset);
        roll();
      }
      lastEnd = offset;
    }
    write(segmentFile(), ByteBuffer.wrap(bytes, from, length - from));
    written += length - from;
    // Advance unitEnd only after the write has succeeded. Otherwise commit() could include bytes
    // that were never written.
    unitEnd = lastEnd;
  }

  final void wroteUnitsUpTo(long offset) {
    written = offset;
    unitEnd = offset;
  }

  /**
   * Starts a new segment if the open one is older than {@link #SEGMENT_AGE}. This limits the size
   * of a segment's index and the number of its incremental uploads.
   */
  public void rollIfOld() throws IOException {
    if (written == unitEnd && hasPassed(SEGMENT_AGE, segmentStartMillis)) {
      roll();
    }
  }

  /**
   * Whether the period has elapsed. Also returns true if the clock was set back by at least the
   * period. Otherwise the backup would stall until the clock had caught up.
   */
  final boolean hasPassed(Duration period, long sinceMillis) {
    return Math.abs(clock.millis() - sinceMillis) >= period.toMillis();
  }

  /**
   * Makes a new segment begin when the stream reaches this offset, as a base snapshot requires.
   * Returns false if the stream is already past the offset.
   */
  public boolean rollAt(long offset) throws IOException {
    rollAt = offset;
    if (offset == unitEnd && written == unitEnd) {
      roll();
    }
    return offset > written || offset == segmentStart;
  }

  public final void roll() throws IOException {
    nextSegment();
    segmentStart = unitEnd;
    segmentStartMillis = clock.millis();
  }

  /** Where the open segment begins. */
  final long segmentStart() {
    return segmentStart;
  }

  /** Returns the end offset of the last complete command or transaction. */
  public final long received() {
    return unitEnd;
  }

  /** The end offset of all appended bytes, which may be inside a command. */
  public final long written() {
    return written;
  }

  public boolean takeAckRequest() {
    return framer.takeAckRequest();
  }

  static void write(FileChannel file, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      file.write(bytes);
    }
  }
}
