package dev.millrace.aof;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.retention.Pin;
import dev.millrace.aof.zstd.CorruptFrameException;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.Check;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the stream from segment files for one receiver, from an offset up to what has been written,
 * following the open segment as it grows:
 *
 * <pre>
 *   while (receiver is not near the end) {
 *     SegmentPiece piece = source.next(1 MiB);
 *     if (piece == null) wait for more, or hand over;
 *     source.advance(Sendfile.transfer(socket, piece.file().descriptor(), piece.filePosition(), …));
 *   }
 *   BacklogReader reader = source.handOver(backlog, nearBytes);
 * </pre>
 *
 * <p>It pins what it has not sent yet (L3), until the volume needs the space, and verifies a
 * segment before it returns a byte of it (L8), which may take a while the first time. Owned by: one
 * transfer thread, never the executor.
 */
public final class SegmentSource implements AutoCloseable {
  /** Decides whether a segment may be read. */
  @FunctionalInterface
  interface Admission {
    void require(Segment segment) throws IOException;
  }

  private final SegmentedLog log;
  private final HeldSegments segments;
  private final Pin pin;
  private final Admission admission;
  private long offset;
  private @Nullable Segment segment;
  private @Nullable SegmentFile file;

  private SegmentSource(SegmentedLog log, HeldSegments segments, Pin pin, Admission admission) {
    this.log = log;
    this.segments = segments;
    this.pin = pin;
    this.offset = pin.offset();
    this.admission = admission;
  }

  /** Null if the offset is no longer held. */
  static @Nullable SegmentSource open(
      SegmentedLog log, HeldSegments segments, long offset, Admission admission) {
    Pin pin = log.pinForReader(offset);
    if (pin == null) {
      return null;
    }
    if (offset < log.held().start()) {
      pin.close();
      return null;
    }
    return new SegmentSource(log, segments, pin, admission);
  }

  /** Replication offset of the next byte. */
  public long offset() {
    return offset;
  }

  /** Bytes written to the log and not yet sent. */
  public long remainingBytes() {
    return Math.max(0, log.writtenOffset() - offset);
  }

  /**
   * The next plain bytes, at most {@code maxBytes} and inside one file or compressed frame; null
   * when everything written was sent. Asking again without {@link #advance} gives the same bytes.
   *
   * @throws IOException also if their file is missing or corrupt, or the pin was revoked
   */
  public @Nullable SegmentPiece next(long maxBytes) throws IOException {
    Check.that(maxBytes > 0, "a piece has at least one byte");
    long written = log.writtenOffset();
    Segment current = current(written);
    // The next segment's bytes may count as written before this one is seen to be sealed.
    long bytes = current == null ? 0 : Math.min(current.end(written), written) - offset;
    if (current == null || bytes <= 0) {
      return null;
    }
    SegmentFile open = Check.present(file, "a segment without its file");
    long position = offset - current.start();
    try {
      if (open instanceof CompressedSegment compressed) {
        bytes = compressed.decodeFrameAt(position);
      }
    } catch (CorruptFrameException e) {
      throw reported(current, e);
    }
    return new SegmentPiece(open, position, Math.min(maxBytes, bytes), offset);
  }

  /**
   * The stored frames that begin exactly at {@link #offset}, verified. Null in a plain segment, in
   * the middle of a frame, or if the first frame ends after {@code endOffset}: use {@link #next}
   * then. After sending them, {@link #advance} by their plain bytes.
   *
   * @param storedBytesMax exceeded only by a single frame
   * @param endOffset the replication offset up to which the stream may be sent
   * @throws IOException as {@link #next} does
   */
  public @Nullable StoredFrames nextFrames(long storedBytesMax, long endOffset) throws IOException {
    Segment current = current(log.writtenOffset());
    if (current == null || !(file instanceof CompressedSegment compressed)) {
      return null;
    }
    try {
      return compressed.framesAt(
          offset - current.start(), endOffset - current.start(), storedBytesMax);
    } catch (CorruptFrameException e) {
      throw reported(current, e);
    }
  }

  /** So that the receiver's next request gets a full sync, and not the same frame. */
  private IOException reported(Segment corrupt, CorruptFrameException e) throws IOException {
    log.checks().condemn(corrupt, e.problem());
    return e;
  }

  /** The segment of the next byte, with its file open; null when everything written was sent. */
  private @Nullable Segment current(long written) throws IOException {
    requireHeld();
    while (offset < written) {
      Segment current = segment;
      if (current != null && (!current.isSealed() || current.end(written) > offset)) {
        return current;
      }
      moveOn();
    }
    return null;
  }

  /** Throws if the pin was revoked; a receiver that waits must ask now and then. */
  public void requireHeld() throws IOException {
    pin.requireInForce();
  }

  /** The receiver has {@code bytes} more: the next piece begins after them. */
  public void advance(long bytes) {
    Check.that(
        bytes >= 0 && bytes <= remainingBytes(),
        "sent more than there is: found %d, expected %d",
        bytes,
        offset);
    offset += bytes;
    pin.advance(offset);
  }

  /**
   * A reader of the stream in memory that goes on exactly where this source stands, once no more
   * than {@code nearBytes} are left; null while the receiver is further behind, or when memory does
   * not hold the offset. When one is returned, close this source: nothing else remains to be done.
   */
  public @Nullable BacklogReader handOver(Backlog backlog, long nearBytes) {
    if (backlog.publishedOffset() - offset > nearBytes) {
      return null;
    }
    return backlog.openReader(offset);
  }

  private void moveOn() throws IOException {
    closeFile();
    Segment next = segments.addReader(offset);
    if (next == null) {
      // A pin is revoked before its segment is dropped.
      requireHeld();
      throw new IOException("the AOF no longer contains offset " + offset);
    }
    segment = next;
    try {
      requireHeld();
      admission.require(next);
      requireHeld();
      file = next.open(log.store());
    } catch (CorruptFrameException e) {
      throw reported(next, e);
    } finally {
      if (file == null) {
        closeFile();
      }
    }
  }

  private void closeFile() throws IOException {
    if (segment != null) {
      segment.removeReader();
      segment = null;
    }
    SegmentFile open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }

  /** Lets go of the file and the pin. Closing again does nothing. */
  @Override
  public void close() throws IOException {
    pin.close();
    closeFile();
  }
}
