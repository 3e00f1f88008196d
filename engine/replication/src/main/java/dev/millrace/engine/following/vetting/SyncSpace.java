package dev.millrace.engine.following.vetting;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.files.ReplacedFiles;
import dev.millrace.engine.persistence.lifecycle.BaseRequests;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Handles a lack of disk space for a full sync. Each attempt costs the master a snapshot, so the
 * next one waits until it can get further than the last. An AOF that only serves this server's own
 * replicas gives way first: the sync would replace it, and without it needs no more space than
 * Redis.
 *
 * <p>Runs on: the master link thread; the threads of an old and a new link may overlap.
 */
public final class SyncSpace {
  /** The master's dataset may have shrunk, which only another attempt can show. */
  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** A base fails while a little less than this is still free. */
  private static final long MARGIN_BYTES = 4 << 20;

  /** After a {@link SelfRepair}, the link need not wait for space: it can resume the stream. */
  private record Shortage(MasterLink link, long neededBytes, long sinceNanos, boolean isRepair) {}

  private final CurrentAof aof;
  private final BaseRequests requests;
  private final ReplacedFiles saved;
  private final ExecutorCalls executor;
  private volatile @Nullable Shortage shortage;

  public SyncSpace(Storage storage, ReplacedFiles saved, ExecutorCalls executor) {
    this.aof = storage.store().aof();
    this.requests = storage.baseRequests();
    this.saved = saved;
    this.executor = executor;
  }

  /**
   * Makes room for a full sync that begins.
   *
   * @param bytes what the master has announced, or -1
   */
  void prepare(MasterLink link, long bytes) throws IOException, InterruptedException {
    SegmentedLog log = aofOnDisk();
    long neededBytes = (bytes < 0 ? aof.baseBytes() : bytes) + MARGIN_BYTES;
    if (log != null && log.retention().freeBytes() < neededBytes) {
      deleteReplicaLog(link);
    }
  }

  private void deleteReplicaLog(MasterLink link) throws IOException, InterruptedException {
    if (aofOnDisk() != null && !link.isClosed()) {
      requests.deleteReplicaLog(executor);
    }
  }

  /** Records that a full sync has run out of space, and returns the error to report. */
  IOException ranOut(MasterLink link, IOException cause) {
    shortage =
        new Shortage(
            link,
            link.rdbBytesRead() + MARGIN_BYTES,
            aof.environment().nanoTime(),
            link.isRepairing());
    if (aofOnDisk() == null && !link.isRepairing()) {
      saved.deleteOne();
    }
    return new IOException(cause.getMessage() + saved.advice(), cause);
  }

  /** Throws if a full sync on this link would fail where the last one did. */
  void require(MasterLink link) throws IOException, InterruptedException {
    Shortage last = shortage;
    if (last != null && last.link == link) {
      deleteReplicaLog(link);
    }
    SegmentedLog log = aofOnDisk();
    if (last != null
        && last.link == link
        && log != null
        && aof.environment().nanoTime() - last.sinceNanos < RETRY_NANOS
        && !log.retention().makeRoom(last.neededBytes)
        && !last.isRepair) {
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
  String saveRanOut(MasterLink link) throws IOException, InterruptedException {
    if (aofOnDisk() == null) {
      saved.deleteOne();
    }
    deleteReplicaLog(link);
    SegmentedLog log = aofOnDisk();
    if (log != null) {
      // The size of the file is unknown, so ask for more after each failure.
      log.retention()
          .makeRoom(log.retention().freeBytes() + Math.max(MARGIN_BYTES, aof.baseBytes() / 4));
    }
    return saved.advice();
  }

  private @Nullable SegmentedLog aofOnDisk() {
    SegmentedLog log = aof.current();
    return log == null || log.isInMemory() ? null : log;
  }
}
