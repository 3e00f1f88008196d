package dev.millrace.aof.read;

import dev.millrace.aof.check.FileChecks;
import dev.millrace.aof.check.SendCheck;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.directory.CompressedSegment;
import dev.millrace.aof.directory.StoredFrames;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.zstd.CorruptFrameException;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.Check;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the replication stream from segment files for one receiver, such as a replica. Reads up to
 * the written offset, and follows the open segment as it grows:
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
 * <p>A {@link Pin} protects the unsent bytes from deletion (law L3), unless disk space runs low.
 * Each segment is verified before any of its bytes are returned (law L8), which can be slow the
 * first time; {@link #verifyStep} does it in parts. Owned by: one thread at a time, never the
 * executor.
 */
public final class SegmentSource implements AutoCloseable {
  private final Catalog log;
  private final FileChecks checks;
  private final Pin pin;
  private final SendCheck.Scope scope;
  private long offset;
  private @Nullable Segment segment;

  // One of these is set while there is a segment: it is opened once it is verified.
  private @Nullable SendCheck check;
  private @Nullable SegmentFile file;

  private SegmentSource(Catalog log, FileChecks checks, Pin pin, SendCheck.Scope scope) {
    this.log = log;
    this.checks = checks;
    this.pin = pin;
    this.offset = pin.offset();
    this.scope = scope;
  }

  /** Opens a source at the offset. Returns null if the AOF no longer contains that offset. */
  public static @Nullable SegmentSource open(
      Catalog log, FileChecks checks, long offset, SendCheck.Scope scope) {
    Pin pin = log.pinForReader(offset);
    if (pin == null) {
      return null;
    }
    if (offset < log.held().start()) {
      pin.close();
      return null;
    }
    return new SegmentSource(log, checks, pin, scope);
  }

  /** Replication offset of the next byte. */
  public long offset() {
    return offset;
  }

  /** Bytes written to the AOF but not yet sent. */
  public long remainingBytes() {
    return Math.max(0, log.writtenOffset() - offset);
  }

  /**
   * Returns the next uncompressed bytes, or null if the receiver has caught up. The piece has at
   * most {@code maxBytes} and lies within one file or compressed frame. Returns the same bytes
   * until {@link #advance} is called.
   *
   * @throws IOException on an I/O error, a missing or corrupt file, or a revoked {@link Pin}
   */
  public @Nullable SegmentPiece next(long maxBytes) throws IOException {
    Check.that(maxBytes > 0, "a piece has at least one byte");
    long written = log.writtenOffset();
    Segment current = current(written);
    // Do not read past this segment's end. The written offset may lie beyond it, if the journal has
    // just moved on to the next segment.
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
      throw markCorrupt(current, e);
    }
    return new SegmentPiece(open, position, Math.min(maxBytes, bytes), offset);
  }

  /**
   * Returns the next part of a compressed segment as verified zstd frames, which can be sent
   * without decompression. After sending the frames, call {@link #advance} with their uncompressed
   * length.
   *
   * <p>Returns null if the segment is uncompressed, if {@link #offset} is in the middle of a frame,
   * or if the first frame ends after {@code endOffset}. Use {@link #next} in those cases.
   *
   * @param storedBytesMax maximum compressed size of the result, unless the first frame alone is
   *     larger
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
      throw markCorrupt(current, e);
    }
  }

  /** Marks the segment as corrupt, so that the receiver's next attempt gets a full sync. */
  private IOException markCorrupt(Segment corrupt, CorruptFrameException e) throws IOException {
    checks.markBad(corrupt, e.problem());
    return e;
  }

  /**
   * Returns the segment that holds the next byte, and opens its file. Returns null if the receiver
   * has caught up.
   */
  private @Nullable Segment current(long written) throws IOException {
    requireHeld();
    while (offset < written) {
      if (isOpenAtOffset(written)) {
        return segment;
      }
      long _ = admitStep();
    }
    return null;
  }

  private boolean isOpenAtOffset(long written) {
    Segment current = segment;
    return current != null
        && file != null
        && (!current.isSealed() || current.end(written) > offset);
  }

  /**
   * Verifies a part of the segment that holds the next byte. Returns the number of bytes read, or 0
   * once {@link #next} has nothing left to verify.
   */
  public long verifyStep() throws IOException {
    long written = log.writtenOffset();
    return offset >= written || isOpenAtOffset(written) ? 0 : admitStep();
  }

  /**
   * Throws if the unsent segments are no longer protected from deletion, because their {@link Pin}
   * was revoked. Call this periodically while the transfer is waiting.
   */
  public void requireHeld() throws IOException {
    pin.requireNotRevoked();
  }

  /** Advances past {@code bytes} that have been sent. */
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
   * Switches from disk to memory: returns a backlog reader that continues at this source's offset.
   * The caller should then close this source. Returns null if the receiver lags by more than {@code
   * nearBytes}, or if the offset is not in the backlog.
   */
  public @Nullable BacklogReader handOver(Backlog backlog, long nearBytes) {
    if (backlog.publishedOffset() - offset > nearBytes) {
      return null;
    }
    return backlog.openReader(offset);
  }

  private long admitStep() throws IOException {
    SendCheck running = check == null ? enterNextSegment() : check;
    Segment next = Check.present(segment, "a check without its segment");
    long read = 0;
    try {
      requireHeld();
      read = running.step();
      if (read == 0) {
        requireHeld();
        file = next.open(log.store());
        check = null;
      }
      return read;
    } catch (CorruptFrameException e) {
      throw markCorrupt(next, e);
    } finally {
      if (read == 0 && file == null) {
        closeFile();
      }
    }
  }

  private SendCheck enterNextSegment() throws IOException {
    closeFile();
    Segment next = log.addReader(offset);
    if (next == null) {
      // The segment has been deleted. Call requireHeld() first for a better error message: if a
      // retention limit caused the deletion, its exception names that limit.
      requireHeld();
      throw new IOException("the AOF no longer contains offset " + offset);
    }
    segment = next;
    check = new SendCheck(checks, next, scope);
    return check;
  }

  private void closeFile() throws IOException {
    check = null;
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

  /** Closes the file and lets retention delete the unsent segments. Idempotent. */
  @Override
  public void close() throws IOException {
    pin.close();
    closeFile();
  }
}
