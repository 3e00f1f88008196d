package dev.millrace.aof.read;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.format.StreamScanner;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * Finds the last command or transaction boundary at or before an offset. Reads the segment in small
 * steps from the nearest of its {@code KnownBoundaries}, and adds those that it passes.
 *
 * <p>Owned by: one thread, never the executor. It must hold a {@link Pin} on the offset.
 */
public final class BoundaryScan implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 << 10;

  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
  private final Segment segment;
  private final SegmentFile file;
  private final StreamScanner.Pieces pieces;

  // Positions within the segment.
  private final long end;
  private long position;
  private long boundary;

  public BoundaryScan(Catalog log, StreamScanner scanner, long offset) throws IOException {
    this.segment = log.requireSegmentAt(offset);
    this.pieces = scanner.inPieces();
    this.end = offset - segment.start();
    this.boundary = segment.boundaries().atOrBefore(end);
    this.position = boundary;
    this.file = SegmentFiles.open(log.store(), segment.name());
  }

  /** Runs a whole scan, and returns its {@link #boundary}. */
  public static long lastBoundary(Catalog log, StreamScanner scanner, long offset)
      throws IOException {
    try (BoundaryScan scan = new BoundaryScan(log, scanner, offset)) {
      while (!scan.isDone()) {
        scan.advance();
      }
      return scan.boundary();
    }
  }

  public boolean isDone() {
    return position == end;
  }

  /** Reads and scans one buffer. */
  public void advance() throws IOException {
    buffer.clear().limit((int) Math.min(BUFFER_BYTES, end - position));
    if (!file.readFully(buffer, position)) {
      throw new EOFException("unexpected end of file in " + file.name());
    }
    long unitEnd = pieces.lastUnitEnd(MemorySegment.ofBuffer(buffer.flip()));
    if (unitEnd > 0) {
      boundary = position + unitEnd;
      segment.boundaries().add(boundary);
    }
    position += buffer.limit();
  }

  /** The replication offset of the last boundary found so far. */
  public long boundary() {
    return segment.start() + boundary;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
