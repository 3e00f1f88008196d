package dev.millrace.tools.backup;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.resp.Address;
import java.io.IOException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * Downloads new base snapshots on a second connection and thread, while the backup keeps following
 * the replication stream.
 *
 * <p>Owned by: the thread that follows the stream.
 */
final class BaseRenewal implements AutoCloseable {
  private static final long RETRY_MILLIS = 60_000;
  private static final long RESUME_MILLIS = 1000;

  private record Download(
      ReplicationLink link, long offset, NewBase base, FutureTask<Long> file, Thread thread) {}

  private final BackupPlan plan;
  private final SyncMode mode;
  private final BackupTarget target;
  private final BranchWriter writer;
  private long baseOffset;
  private long baseBytes;
  private long baseMillis;
  private long notBeforeMillis;
  private @Nullable BasePart offered;
  private @Nullable Download download;

  BaseRenewal(
      BackupPlan plan,
      SyncMode mode,
      BackupTarget target,
      BranchWriter writer,
      Branch.Base newest) {
    this.plan = plan;
    this.mode = mode;
    this.target = target;
    this.writer = writer;
    baseOffset = newest.offset();
    baseBytes = newest.bytes();
    baseMillis =
        Environment.SYSTEM.monotonicMillis() - (System.currentTimeMillis() - newest.millis());
  }

  boolean isInProgress() {
    return download != null;
  }

  /**
   * Requests a base snapshot if one is due, and blocks until the server reports the snapshot's
   * offset.
   *
   * <p>A new segment must begin at that offset. Blocking keeps the caller from reading the
   * replication stream past the offset before it is known.
   */
  void startIfDue(Address master, ReplicationId id, ReplicationLink.WaitCallback onWait)
      throws IOException {
    long now = Environment.SYSTEM.monotonicMillis();
    // Take no snapshot while more than a segment of received data is waiting to be stored. On a
    // slow link, back-to-back snapshots would keep the backup from catching up.
    boolean isBehind = writer.received() - writer.committed() > BranchWriter.SEGMENT_BYTES;
    if (download != null || now < notBeforeMillis || isBehind) {
      return;
    }
    BasePart held = usablePart();
    if (held == null
        && !plan.retention()
            .isBaseDue(baseBytes, now - baseMillis, writer.received() - baseOffset)) {
      return;
    }
    notBeforeMillis = now + RETRY_MILLIS;
    offered = held;
    ReplicationLink link = new ReplicationLink(plan.connect(master), plan.compress(), mode);
    try {
      // The link of the replication stream has reported any unreadable setting.
      var _ = link.identifyMaster(_ -> {});
      link.requestDatasetOnly();
      link.offerResumption(held);
      ReplicationLink.Sync sync = link.psync(null, 0, onWait);
      if (sync.id().equals(id) && prepareBaseAt(sync.offset())) {
        NewBase base = writer.newBase(sync.offset());
        FutureTask<Long> file =
            new FutureTask<>(() -> {
              try (link) {
                return base.store(link.awaitDataset(sync, () -> {}));
              }
            });
        download =
            new Download(
                link,
                sync.offset(),
                base,
                file,
                Thread.ofPlatform().name("backup-base").start(file));
      } else {
        target.dropHeldPart();
      }
    } finally {
      if (download == null) {
        link.close();
      }
    }
  }

  /**
   * Returns the partially received base snapshot if it is still usable; otherwise discards it and
   * returns null.
   */
  private @Nullable BasePart usablePart() throws IOException {
    BasePart held = target.heldPart();
    if (held != null && !prepareBaseAt(held.base().offset())) {
      target.dropHeldPart();
      return null;
    }
    return held;
  }

  /**
   * Prepares for a new base snapshot by making a segment begin at its offset. Returns false if that
   * is impossible, or if the snapshot would be no newer than the current one.
   */
  private boolean prepareBaseAt(long offset) throws IOException {
    return offset > baseOffset && (writer.hasSegmentAt(offset) || writer.rollAt(offset));
  }

  /**
   * Adds the new base snapshot to the backup once the download is complete and the stream is stored
   * up to the snapshot's offset. Returns whether the snapshot was added.
   */
  boolean adoptIfReady() throws IOException {
    Download ready = download;
    if (ready == null || !ready.file.isDone() || writer.committed() < ready.offset) {
      return false;
    }
    try {
      if (ready.file.state() == Future.State.FAILED) {
        // Retry soon if the download can be resumed, because resuming does not make the master take
        // another snapshot. But if the master has just refused to resume, wait for the normal retry
        // delay.
        BasePart held = target.heldPart();
        if (held != null && (offered == null || offered.base().equals(held.base()))) {
          notBeforeMillis = Environment.SYSTEM.monotonicMillis() + RESUME_MILLIS;
        }
        throw new IOException(FileErrors.of(ready.file.exceptionNow()));
      }
      if (!ready.base.adopt()) {
        return false;
      }
      baseOffset = ready.offset;
      baseBytes = ready.file.resultNow();
      baseMillis = Environment.SYSTEM.monotonicMillis();
      notBeforeMillis = 0;
      return true;
    } finally {
      close();
    }
  }

  long baseOffset() {
    return baseOffset;
  }

  @Override
  public void close() throws IOException {
    Download ending = download;
    download = null;
    if (ending != null) {
      ending.link.close();
      try {
        ending.thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      ending.base.close();
    }
  }
}
