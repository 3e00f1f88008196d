package dev.millrace.aof;

import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.ForkPoint;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The end of a log that is to be given up: what follows a fork inside its segment, copied into a
 * file of its own, and the names of all that is to be kept. Until {@link #rollBack} nothing of the
 * log changes; closing it without that removes the copy.
 *
 * <p>Owned by: the thread that rolls back.
 */
public final class LogCut implements AutoCloseable {
  /** For the files that the log goes on with: what is begun must come to its end. */
  private static final long ROOM_BESIDE_BYTES = 1 << 20;

  private static final String TEMPORARY = LogFiles.TEMPORARY_PREFIX + "rollback.aof";

  private final SegmentedLog log;
  private final SegmentStore store;
  private final SegmentName segment;
  private final LogRollback.Step step;
  private boolean used;

  /**
   * Expands the segments that the shorter log needs, copies, and fsyncs.
   *
   * @param log has all of the stream in its files
   * @param fork where it is to end, which is the end of a unit
   */
  public LogCut(SegmentedLog log, ForkPoint fork) throws IOException {
    this.log = log;
    this.store = log.store();
    Segment last = log.requireSegmentAt(fork.offset());
    long end = log.writtenOffset();
    this.segment = last.name();
    this.step = new LogRollback.Step(fork, last.end(end), log.history().nameOfStream(end));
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
    // The manifest will list segments from that base on, and those after the fork are renamed.
    long base =
        log.bases().stream()
            .mapToLong(BaseInfo::offset)
            .filter(offset -> offset <= step.fork().offset())
            .max()
            .orElse(0);
    log.compression().expandFrom(base, ROOM_BESIDE_BYTES);
    store.delete(TEMPORARY);
    if (!isWholeSegment()) {
      try (SegmentFile source = store.openToRead(segment.fileName());
          SegmentFile copy = store.create(TEMPORARY)) {
        source.copy(step.fork().offset() - start, step.to() - start, copy);
      }
    }
    if (store.usableBytes() < ROOM_BESIDE_BYTES) {
      throw new IOException("not enough disk space to roll back the AOF");
    }
  }

  private boolean isWholeSegment() {
    return segment.startOffset() == step.fork().offset();
  }

  /**
   * Ends the log at the fork (L5). No journal may be at work and nothing may be pinned. Crash
   * steps: see {@link LogRollback}.
   */
  public void rollBack() throws IOException {
    log.replace(before -> {
      ReplicationHistory shorter = log.history().backAt(step.fork());
      long now = log.nowMillis();
      begin();
      Manifest manifest =
          LogRollback.finish(log.options(), store, log.ledger(), now, step, shorter);
      return LogRollback.shorter(manifest, before, log.baseFiles(), step.fork(), shorter, now);
    });
  }

  /** What keeps the first part of what is given up, and all of it unless that was long. */
  public Path file() {
    return store.directory().resolve(step.cut().fileName());
  }

  private void begin() throws IOException {
    if (log.requireSegmentAt(step.fork().offset()).end(log.writtenOffset()) != step.to()) {
      throw new IOException(segment + " has grown since its end was copied");
    }
    if (isWholeSegment()) {
      // Its bytes must be there before its name tells that they count no more.
      store.sync(segment.fileName());
    }
    store.rename(isWholeSegment() ? segment.fileName() : TEMPORARY, step.fileName());
    used = true;
    store.syncDirectory();
  }

  @Override
  public void close() throws IOException {
    log.compression().release();
    if (!used) {
      store.delete(TEMPORARY);
    }
  }
}
