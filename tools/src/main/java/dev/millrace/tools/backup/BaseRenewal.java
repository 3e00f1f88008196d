package dev.millrace.tools.backup;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.backup.target.BackupTarget;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.backup.target.NewBase;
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

  /** A base that was requested, and whose offset is not known yet. */
  private record Request(
      ReplicationLink link, FutureTask<ReplicationLink.Sync> reply, Thread thread) {}

  private record Download(
      ReplicationLink link, long offset, NewBase base, FutureTask<Long> file, Thread thread) {}

  private final BackupPlan plan;
  private final ReplicationLink streamLink;
  private final BackupTarget target;
  private final BranchWriter writer;
  private long baseOffset;
  private long baseBytes;
  private long baseMillis;
  private long notBeforeMillis;
  private @Nullable BasePart offered;
  private @Nullable Request request;
  private @Nullable Download download;

  BaseRenewal(
      BackupPlan plan,
      ReplicationLink streamLink,
      BackupTarget target,
      BranchWriter writer,
      Branch.Base newest) {
    this.plan = plan;
    this.streamLink = streamLink;
    this.target = target;
    this.writer = writer;
    baseOffset = newest.offset();
    baseBytes = newest.bytes();
    baseMillis =
        Environment.SYSTEM.monotonicMillis() - (System.currentTimeMillis() - newest.millis());
  }

  boolean isInProgress() {
    return request != null || download != null;
  }

  /** Whether the caller must hold back the stream; see {@link HeldStream}. */
  boolean awaitsOffset() {
    return request != null;
  }

  /** Requests a base snapshot if one is due. A master that is busy may take minutes to reply. */
  void requestIfDue(Address master) throws IOException {
    long now = Environment.SYSTEM.monotonicMillis();
    // Take no snapshot while more than a segment of received data is waiting to be stored. On a
    // slow link, back-to-back snapshots would keep the backup from catching up.
    boolean isBehind = writer.received() - writer.committed() > BranchWriter.SEGMENT_BYTES;
    if (isInProgress() || now < notBeforeMillis || isBehind) {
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
    ReplicationLink link = streamLink.sibling(plan.connect(master));
    FutureTask<ReplicationLink.Sync> reply =
        new FutureTask<>(() -> {
          // The link of the replication stream has reported any unreadable setting.
          var _ = link.identifyMaster(_ -> {});
          link.requestDatasetOnly();
          link.handshake(held);
          return link.psync(null, 0, () -> {});
        });
    request = new Request(link, reply, Thread.ofPlatform().name("backup-base").start(reply));
  }

  /** Starts the download if the master has reported an offset at which a segment can begin. */
  void downloadIfAnswered(ReplicationId id) throws IOException {
    Request answered = request;
    if (answered == null || !answered.reply.isDone()) {
      return;
    }
    request = null;
    ReplicationLink link = answered.link;
    try {
      if (answered.reply.state() == Future.State.FAILED) {
        throw new IOException(FileErrors.of(answered.reply.exceptionNow()));
      }
      ReplicationLink.Sync sync = answered.reply.resultNow();
      if (sync.id().equals(id) && prepareBaseAt(sync.offset())) {
        download = startDownload(link, sync);
      } else {
        target.dropHeldPart();
      }
    } finally {
      if (download == null) {
        link.close();
      }
    }
  }

  private Download startDownload(ReplicationLink link, ReplicationLink.Sync sync) {
    NewBase base = writer.newBase(sync.offset());
    FutureTask<Long> file =
        new FutureTask<>(() -> {
          try (link) {
            return base.store(link.awaitDataset(sync, () -> {}));
          }
        });
    return new Download(
        link, sync.offset(), base, file, Thread.ofPlatform().name("backup-base").start(file));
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

  /** Cancels the base that is in progress, if any. */
  @Override
  public void close() throws IOException {
    Request unanswered = request;
    request = null;
    if (unanswered != null) {
      stop(unanswered.link, unanswered.thread);
    }
    Download ending = download;
    download = null;
    if (ending != null) {
      stop(ending.link, ending.thread);
      ending.base.close();
    }
  }

  private static void stop(ReplicationLink link, Thread reader) throws IOException {
    link.close();
    try {
      reader.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
