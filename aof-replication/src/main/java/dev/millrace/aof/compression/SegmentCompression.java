package dev.millrace.aof.compression;

import dev.millrace.aof.check.FileChecks;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.directory.SegmentFiles;
import dev.millrace.aof.files.SegmentStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which segments to compress. Segments after the newest base snapshot are in the manifest
 * and stay uncompressed, so that stock Redis can load them. A rollback to an older base
 * decompresses the segments after that base.
 *
 * <p>Threads: {@link #hasWork} never blocks. One thread at a time compresses, and another may roll
 * back; neither is the executor.
 */
public final class SegmentCompression {
  /**
   * Segments above this size stay uncompressed, because a replay decompresses a whole segment into
   * memory.
   */
  private static final long SEGMENT_BYTES_MAX = 1L << 30;

  private final Catalog log;
  private final SegmentStore store;
  private final FileChecks checks;

  // Segments from this offset on must not be compressed, because a pending rollback needs them. The
  // rollback thread sets this field.
  private volatile long plainFrom = Long.MAX_VALUE;

  public SegmentCompression(Catalog log, FileChecks checks) {
    this.log = log;
    this.store = log.store();
    this.checks = checks;
  }

  /** Whether a segment is waiting to be compressed. */
  public boolean hasWork() {
    return next() != null;
  }

  /**
   * Compresses one segment, or marks it as incompressible.
   *
   * @param throttle called with the number of plain bytes just compressed; may block, and returns
   *     whether to continue
   * @return false if there was no candidate, or the work was cancelled: by {@code throttle}, for
   *     lack of free space, or because the segment was deleted or is being read
   * @throws IOException on failure; the segment stays readable
   */
  public boolean compressNext(LongPredicate throttle) throws IOException {
    Segment segment = next();
    return segment != null && new CompressionJob(log, checks, this, segment, throttle).run();
  }

  /**
   * Picks the newest segment that can be compressed. Starting with the oldest could waste work when
   * compression falls behind, because retention deletes those segments first.
   */
  private @Nullable Segment next() {
    for (Segment segment : Arrays.asList(log.segments()).reversed()) {
      if (mayCompress(segment)) {
        return segment;
      }
    }
    return null;
  }

  boolean mayCompress(Segment segment) {
    List<BaseInfo> bases = log.bases();
    return !store.isInMemory()
        && !bases.isEmpty()
        && segment.form() == Segment.Form.PLAIN
        && segment.isSealed()
        && segment.end(0) <= Math.min(plainFrom, bases.getFirst().offset())
        && segment.content().bytes() <= SEGMENT_BYTES_MAX
        && !segment.isBad()
        && !segment.hasReaders();
  }

  /**
   * Decompresses the segments from {@code offset} on, and keeps them uncompressed until {@link
   * #release}.
   *
   * @param spareBytes free space that must remain
   */
  public void expandFrom(long offset, long spareBytes) throws IOException {
    List<Segment> compressed = new ArrayList<>();
    log.edit(_ -> {
      plainFrom = offset;
      Arrays.stream(log.segments())
          .filter(each -> each.start() >= offset && each.form() == Segment.Form.COMPRESSED)
          .forEach(compressed::add);
    });
    long neededBytes =
        compressed.stream().mapToLong(Segment::savedBytes).sum()
            + compressed.stream().mapToLong(Segment::storedBytes).max().orElse(0);
    if (!compressed.isEmpty() && store.usableBytes() < neededBytes + spareBytes) {
      throw new IOException(
          "not enough disk space to expand the compressed segments from offset "
              + offset
              + ", which takes "
              + neededBytes
              + " bytes");
    }
    for (Segment segment : compressed) {
      SegmentFiles.expand(store, segment.name(), Long.MAX_VALUE);
      log.edit(edit -> {
        edit.expand(segment);
        store.delete(segment.fileName());
      });
    }
  }

  /** Allows compression again after a rollback has finished or been cancelled. */
  public void release() {
    plainFrom = Long.MAX_VALUE;
  }
}
