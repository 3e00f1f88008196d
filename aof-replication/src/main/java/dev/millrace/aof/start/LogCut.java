package dev.millrace.aof.start;

import dev.millrace.aof.check.FileChecks;
import dev.millrace.aof.compression.SegmentCompression;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.DivergencePoint;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.file.Path;

/**
 * An AOF rollback that is prepared but not yet performed. The rollback will truncate the segment
 * that contains the divergence point, so the constructor saves that segment's tail in a separate
 * file. The AOF is unchanged until {@link #rollBack}. Closing without a rollback deletes the saved
 * tail.
 *
 * <p>Owned by: the thread that rolls back.
 */
public final class LogCut implements AutoCloseable {
  /**
   * A rollback starts only if this much disk space is free, so that the disk does not fill up
   * midway.
   */
  private static final long FREE_BYTES_MIN = 1 << 20;

  private static final String TEMPORARY = LogFiles.TEMPORARY_PREFIX + "rollback.aof";

  private final Catalog log;
  private final SegmentCompression compression;
  private final FileChecks checks;
  private final SegmentStore store;
  private final SegmentName segment;
  private final LogRollback.Step step;
  private boolean used;

  /**
   * Prepares a rollback. Decompresses the segments that the truncated AOF will need, then copies
   * and fsyncs the segment tail that will be discarded. The caller must first wait until the whole
   * replication stream is written to the AOF.
   *
   * @param fork the new end of the AOF; a command or transaction boundary
   */
  public LogCut(
      Catalog log, SegmentCompression compression, FileChecks checks, DivergencePoint fork)
      throws IOException {
    this.log = log;
    this.compression = compression;
    this.checks = checks;
    this.store = log.store();
    if (!log.gaps().isEmpty()
        && log.bases().stream().allMatch(base -> base.offset() > fork.offset())) {
      throw new IOException(
          "a gap in the AOF separates offset " + fork.offset() + " from any base");
    }
    Segment last = log.requireSegmentAt(fork.offset());
    long end = log.writtenOffset();
    this.segment = last.name();
    this.step = new LogRollback.Step(fork, last.end(end), log.history().psyncId(end));
    boolean prepared = false;
    try {
      prepare(last.start());
      prepared = true;
    } finally {
      if (!prepared) {
        close();
      }
    }
  }

  private void prepare(long start) throws IOException {
    // Find the newest base snapshot that the rollback keeps, and decompress all segments after it.
    // The rollback will list each of these segments in the manifest, or save it as a cut-*.aof
    // file. Both require an uncompressed file.
    long base =
        log.bases().stream()
            .mapToLong(BaseInfo::offset)
            .filter(offset -> offset <= step.fork().offset())
            .max()
            .orElse(0);
    compression.expandFrom(base, FREE_BYTES_MIN);
    store.delete(TEMPORARY);
    if (!isWholeSegment()) {
      try (SegmentFile source = store.openToRead(segment.fileName());
          SegmentFile copy = store.create(TEMPORARY)) {
        source.copy(step.fork().offset() - start, step.to() - start, copy);
      }
    }
    if (store.usableBytes() < FREE_BYTES_MIN) {
      throw new IOException("not enough disk space to roll back the AOF");
    }
  }

  private boolean isWholeSegment() {
    return segment.startOffset() == step.fork().offset();
  }

  /**
   * Truncates the AOF at the divergence point (law L5). The journal must be stopped, and no reader
   * may be using the AOF (no open pins). See {@link LogRollback} for crash safety.
   */
  public void rollBack() throws IOException {
    log.replace(before -> {
      ReplicationHistory shorter = log.history().rolledBackTo(step.fork());
      long now = log.nowMillis();
      begin();
      Manifest manifest =
          LogRollback.finish(log.options(), store, log.ledger(), now, step, shorter);
      return LogRollback.truncatedLog(
          manifest,
          before,
          log.baseFiles(),
          log.storesEmptyStart(),
          log.beganAt(),
          log.fetchedUpTo(),
          step.fork(),
          shorter,
          now,
          log.environment().monotonicMillis());
    });
    checks.forgetDoubtsFrom(step.fork().offset());
  }

  /**
   * Returns the first of the files in which the discarded writes are saved. A rollback creates one
   * such file per affected segment.
   */
  public Path file() {
    return store.directory().resolve(step.cut().fileName());
  }

  private void begin() throws IOException {
    if (log.requireSegmentAt(step.fork().offset()).end(log.writtenOffset()) != step.to()) {
      throw new IOException(segment + " has grown since its end was copied");
    }
    if (isWholeSegment()) {
      // The whole segment is discarded, so it is saved by renaming instead of copying. Fsync it
      // first.
      store.sync(segment.fileName());
    }
    store.rename(isWholeSegment() ? segment.fileName() : TEMPORARY, step.fileName());
    used = true;
    store.syncDirectory();
  }

  @Override
  public void close() throws IOException {
    compression.release();
    if (!used) {
      store.delete(TEMPORARY);
    }
  }
}
