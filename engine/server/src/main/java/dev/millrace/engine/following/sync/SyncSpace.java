package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.persistence.CurrentAof;
import dev.millrace.engine.persistence.ReplacedFiles;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles a lack of disk space for a full sync. Each attempt costs the master a snapshot, so the
 * next one waits until it can get further than the last.
 *
 * <p>Runs on: the master link thread; the threads of an old and a new link may overlap.
 */
public final class SyncSpace {
  /** The master's dataset may have shrunk, which only another attempt can show. */
  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** A base fails while a little less than this is still free. */
  private static final long MARGIN_BYTES = 4 << 20;

  private record Shortage(MasterLink link, long neededBytes, long sinceNanos) {}

  private final CurrentAof aof;
  private final ReplacedFiles saved;
  private volatile @Nullable Shortage shortage;

  public SyncSpace(CurrentAof aof, ReplacedFiles saved) {
    this.aof = aof;
    this.saved = saved;
  }

  /** Records that a full sync has run out of space, and returns the error to report. */
  IOException ranOut(MasterLink link, IOException cause) {
    shortage = new Shortage(link, link.rdbBytesRead() + MARGIN_BYTES, aof.environment().nanoTime());
    if (aofOnDisk() == null) {
      saved.deleteOne();
    }
    return new IOException(cause.getMessage() + saved.advice(), cause);
  }

  /** Throws if a full sync on this link would fail where the last one did. */
  void require(MasterLink link) throws IOException {
    Shortage last = shortage;
    SegmentedLog log = aofOnDisk();
    if (last != null
        && last.link == link
        && log != null
        && aof.environment().nanoTime() - last.sinceNanos < RETRY_NANOS
        && !log.retention().makeRoom(last.neededBytes)) {
      throw new IOException(
          "not enough disk space for a full sync, which needs at least "
              + last.neededBytes
              + " bytes in "
              + log.directory()
              + saved.advice());
    }
    shortage = null;
  }

  /** Makes room for another attempt to save the old dataset, and returns advice for the error. */
  String saveRanOut() throws IOException {
    SegmentedLog log = aofOnDisk();
    if (log == null) {
      saved.deleteOne();
    } else {
      // The size of the file is unknown, so ask for more after each failure.
      log.retention()
          .makeRoom(log.retention().freeBytes() + Math.max(MARGIN_BYTES, aof.baseBytes() / 4));
    }
    return saved.advice();
  }

  private @Nullable SegmentedLog aofOnDisk() {
    SegmentedLog log = aof.log();
    return log == null || log.isInMemory() ? null : log;
  }
}
