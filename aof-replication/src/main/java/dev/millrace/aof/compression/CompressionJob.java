package dev.millrace.aof.compression;

import dev.millrace.aof.check.FileChecks;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Edit;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.directory.CompressedIndex;
import dev.millrace.aof.directory.CompressedSegment;
import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.zstd.SeekTable;
import dev.millrace.aof.zstd.SeekableWriter;
import dev.millrace.backlog.Check;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.zip.CRC32C;

/**
 * Replaces one uncompressed (plain) segment with a compressed one, in these steps:
 *
 * <pre>
 * 1. Compress the segment into a temporary file, and fsync that file.
 * 2. Decompress the file, and verify the result against the checksum in the ledger.
 * 3. Fsync the ledger, and give the file its final name.
 * 4. Fsync the directory.
 * 5. Delete the uncompressed file.
 * </pre>
 *
 * <p>A crash may leave the temporary file, which startup deletes. From step 3 on, a crash may leave
 * both versions of the segment. Startup then keeps the uncompressed one.
 *
 * <p>Retention, rollbacks and full syncs do not wait for a running compression. They cancel it
 * instead. Files are created, renamed and deleted only under the AOF's lock.
 *
 * <p>Owned by: the thread that compresses.
 */
final class CompressionJob {
  private static final String TEMPORARY = TemporaryNames.COMPRESSING;

  private static final int STORED_PERCENT_MAX = 90;
  private static final int SAMPLED_FRAMES = 8;
  private static final int DECODE_COST_DIVISOR = 4;

  private static final class CancelledException extends IOException {
    private static final long serialVersionUID = 1;
  }

  private final Catalog log;
  private final SegmentStore store;
  private final FileChecks checks;
  private final SegmentCompression compression;
  private final Segment segment;
  private final long plainBytes;
  private final LongPredicate throttle;
  private final ByteBuffer frame = ByteBuffer.allocate(SeekTable.FRAME_BYTES);
  private long storedBytes;

  CompressionJob(
      Catalog log,
      FileChecks checks,
      SegmentCompression compression,
      Segment segment,
      LongPredicate throttle) {
    this.log = log;
    this.store = log.store();
    this.checks = checks;
    this.compression = compression;
    this.segment = segment;
    this.plainBytes = segment.content().bytes();
    this.throttle = throttle;
  }

  /** Compresses the segment if that saves enough space. Returns false if the work was cancelled. */
  boolean run() throws IOException {
    // Keep the uncompressed file open until install() has deleted it and released the AOF's lock.
    // Freeing a file's disk blocks is slow, and the kernel does it on the last close. This way, the
    // lock is not held during that work.
    try (SegmentFile plain = segment.open(store)) {
      if (isWorthIt(sample(plain)) && compress(plain)) {
        install();
      } else {
        segment.markIncompressible();
      }
      return true;
    } catch (CancelledException | DiskFullException e) {
      return false;
    } catch (IOException e) {
      // The cause may be a corrupt source segment. Verify the segment, so that any corruption is
      // reported in the usual way.
      checks.verify(segment);
      if (log.isClosed() || log.held().start() > segment.start()) {
        return false;
      }
      throw new IOException(segment.fileName() + ": " + FileErrors.of(e), e);
    } finally {
      log.edit(_ -> deleteUnused());
    }
  }

  private boolean isWorthIt(long compressedBytes) {
    return compressedBytes * 100 < plainBytes * STORED_PERCENT_MAX;
  }

  /**
   * Estimates the compressed size from a few frames. Must be cheap, because every restart repeats
   * the estimate.
   */
  private long sample(SegmentFile plain) throws IOException {
    long step = Math.max(SeekTable.FRAME_BYTES, Math.ceilDiv(plainBytes, SAMPLED_FRAMES));
    try (SeekableWriter writer = new SeekableWriter((_, _) -> {})) {
      for (long at = 0; at < plainBytes; at += step) {
        writer.write(read(plain, at));
        throttleOrCancel(frame.limit());
      }
      SeekTable sample = writer.finish();
      return sample.storedBytes() * plainBytes / Math.max(1, sample.plainBytes());
    }
  }

  /**
   * Writes and verifies the temporary compressed file. Returns false if it saves too little space.
   */
  private boolean compress(SegmentFile plain) throws IOException {
    if (segment.content().crc32c() == null) {
      checks.verify(segment);
    }
    runLocked(_ -> {
      store.delete(TEMPORARY);
      store.create(TEMPORARY).close();
    });
    int crc32c = Check.present(segment.content().crc32c(), "the checksum of a verified segment");
    try (SegmentFile file = store.open(TEMPORARY)) {
      write(plain, crc32c, file);
      if (!isWorthIt(storedBytes)) {
        return false;
      }
      file.sync();
    }
    verify(crc32c);
    return true;
  }

  private void write(SegmentFile plain, int crc32c, SegmentFile file) throws IOException {
    List<Integer> frameCrc32cs = new ArrayList<>();
    SeekableWriter.Sink sink =
        (bytes, position) -> {
          storedBytes = position + bytes.remaining();
          requireSpace(bytes.remaining());
          CRC32C crc = new CRC32C();
          crc.update(bytes.duplicate());
          frameCrc32cs.add((int) crc.getValue());
          file.write(bytes, position);
        };
    try (SeekableWriter writer = new SeekableWriter(sink)) {
      for (long at = 0; at < plainBytes; at += SeekTable.FRAME_BYTES) {
        writer.write(read(plain, at));
        throttleOrCancel(frame.limit());
      }
      writer.writeLastFrame();
      writer.finish(CompressedIndex.metadata(crc32c, frameCrc32cs));
    }
  }

  /**
   * Cancels the compression if its output would take more than half of the free disk space. This
   * leaves room for client writes. Space reserved for a new base snapshot does not count as free.
   */
  private void requireSpace(long bytes) throws IOException {
    if (store.usableBytes() - log.reservation().reservedBytes() - bytes < storedBytes) {
      throw new CancelledException();
    }
  }

  private void verify(int crc32c) throws IOException {
    CRC32C crc = new CRC32C();
    try (SegmentFile decoded = CompressedSegment.open(store, TEMPORARY)) {
      for (long at = 0; at < plainBytes; at += SeekTable.FRAME_BYTES) {
        crc.update(read(decoded, at));
        requireSpace(0);
        throttleOrCancel(frame.limit() / DECODE_COST_DIVISOR);
      }
    }
    if ((int) crc.getValue() != crc32c) {
      throw new IOException("the compressed copy does not match the segment's checksum");
    }
  }

  /**
   * Renames the compressed file into place and deletes the uncompressed one (steps 3 to 5 in the
   * class comment).
   */
  private void install() throws IOException {
    Segment compressed = segment.compressed(storedBytes);
    runLocked(_ -> {
      // Fsync the ledger first, because recovery deletes a compressed segment whose checksum is not
      // in the ledger.
      log.ledger().sync();
      store.rename(TEMPORARY, compressed.fileName());
    });
    store.syncDirectory();
    compressed.stamp(store.stamp(compressed.fileName()));
    compressed.verified(log.environment().monotonicMillis());
    runLocked(edit -> {
      if (!edit.compress(segment, compressed)) {
        throw new CancelledException();
      }
      store.delete(segment.fileName());
    });
  }

  private void deleteUnused() throws IOException {
    store.delete(TEMPORARY);
    Segment now = log.segmentAt(segment.start());
    if (now == null || now.start() != segment.start() || now.form() != Segment.Form.COMPRESSED) {
      store.delete(segment.name().compressedFileName());
    }
  }

  private ByteBuffer read(SegmentFile file, long position) throws IOException {
    frame.clear().limit((int) Math.min(frame.capacity(), plainBytes - position));
    if (!file.readFully(frame, position)) {
      throw new EOFException("unexpected end of file in " + file.name());
    }
    return frame.flip();
  }

  private void throttleOrCancel(long doneBytes) throws CancelledException {
    if (!throttle.test(doneBytes) || !isWanted()) {
      throw new CancelledException();
    }
  }

  private void runLocked(Edit.Step step) throws IOException {
    boolean isOpen =
        log.edit(edit -> {
          if (!isWanted()) {
            throw new CancelledException();
          }
          step.run(edit);
        });
    if (!isOpen) {
      throw new CancelledException();
    }
  }

  private boolean isWanted() {
    return !log.isClosed()
        && segment.equals(log.segmentAt(segment.start()))
        && compression.mayCompress(segment);
  }
}
