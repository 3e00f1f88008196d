package dev.millrace.engine.following;

import dev.millrace.aof.JournalState;
import dev.millrace.aof.PartialBase;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.FileTrouble;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.persistence.DiskLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns this replica's one {@link PartialBase} (L7) between the connections that fill it, and
 * decides when it is deleted: when the master sends anything else, when the server is promoted,
 * when its AOF is replaced, and when the disk is full. Another master's address is no reason,
 * because only the identity tells whether that master holds the base.
 *
 * <p>Threads: any link's thread, and a background thread for deletions that the executor wants.
 * They take turns, because a replaced link may still be writing when the next one connects.
 */
final class PartialBaseKeeper implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PartialBaseKeeper.class);

  /** The file, and the AOF in whose directory it is; without an AOF the file has no name. */
  private record Kept(PartialBase partial, @Nullable SegmentedLog log) {}

  private final DiskLog disk;
  private final Supplier<Path> directory;
  private final BackgroundThread thread;
  private final Semaphore turn = new Semaphore(1);
  // Written by whichever thread has the turn.
  private volatile @Nullable Kept kept;
  private @Nullable IOException lastWriteFailure;

  /**
   * Holds nothing yet.
   *
   * @param directory for a nameless file
   */
  PartialBaseKeeper(DiskLog disk, Supplier<Path> directory, BackgroundThread thread) {
    this.disk = disk;
    this.directory = directory;
    this.thread = thread;
  }

  /** Restores what the last process left. Does I/O; before the first link starts. */
  void restore() {
    SegmentedLog log = disk.log();
    try {
      PartialBase found = log == null ? null : PartialBase.findIn(log);
      kept = found == null ? null : new Kept(found, log);
    } catch (IOException e) {
      LOG.warn("Cannot resume the full sync from before this start: {}", FileTrouble.of(e));
    }
  }

  /** What can be offered to a master; null for nothing. */
  @Nullable BasePart heldPart() throws InterruptedException {
    turn.acquire();
    try {
      Kept held = kept;
      if (held == null) {
        return null;
      }
      held.partial.requireInPlace();
      return held.partial.part();
    } catch (IOException e) {
      LOG.warn("Cannot resume the full sync: {}", FileTrouble.of(e));
      return null;
    } finally {
      giveBack();
    }
  }

  /**
   * Lends the file for a transfer that the master has announced, until the result is closed.
   *
   * @return null if there is no place for a file, so that this transfer will not be resumable
   */
  @Nullable CopyStore lend(MasterLink link, BasePart start, @Nullable SegmentedLog log)
      throws IOException, InterruptedException {
    turn.acquire();
    CopyStore lent = null;
    try {
      FullSync.require(!link.isClosed());
      PartialBase partial = start.isResumed() ? continued(start, log) : begun(start.base(), log);
      lent = partial == null ? null : new ResumableCopyLog(log, partial, link, this::giveBack);
      return lent;
    } finally {
      if (lent == null) {
        giveBack();
      }
    }
  }

  private PartialBase continued(BasePart start, @Nullable SegmentedLog log) throws IOException {
    Kept held = kept;
    if (held == null || held.log != log || !held.partial.part().equals(start)) {
      discard();
      throw new IOException("the partial base that the master resumes is no longer held");
    }
    return held.partial;
  }

  private @Nullable PartialBase begun(BaseIdentity base, @Nullable SegmentedLog log)
      throws IOException {
    discard();
    PartialBase partial =
        log == null ? nameless(base) : log.isInMemory() ? null : PartialBase.createIn(log, base);
    if (partial == null) {
      LOG.warn(
          "This full sync starts again if its link breaks. To be resumed, it needs a writable {} with room for twice the {} bytes of the master's base",
          directory.get(),
          base.bytes());
    } else {
      kept = new Kept(partial, log);
    }
    return partial;
  }

  /** A replica without an AOF must be able to sync without a usable disk. */
  private @Nullable PartialBase nameless(BaseIdentity base) {
    // Free space does not show a quota, so the attempt after a failed write does without a file.
    IOException failure = lastWriteFailure;
    lastWriteFailure = null;
    if (failure == null) {
      try {
        return PartialBase.createNameless(directory.get(), base);
      } catch (IOException e) {
        failure = e;
      }
    }
    LOG.warn("Cannot write the master's base to a file: {}", FileTrouble.of(failure));
    return null;
  }

  private void giveBack() {
    Kept held = kept;
    if (held != null && !held.partial.isOpen()) {
      lastWriteFailure = held.partial.writeFailure();
      kept = null;
    }
    turn.release();
  }

  /** The master of this link has answered with something other than the held base. */
  void notNeededBy(MasterLink link) throws InterruptedException {
    turn.acquire();
    try {
      // The file may belong to the link that has replaced a closed one.
      if (!link.isClosed()) {
        discard();
      }
    } finally {
      giveBack();
    }
  }

  /**
   * Deletes the file in the background if it is useless or the disk is full. Executor thread; never
   * waits.
   */
  void review(boolean isReplica) {
    Kept held = kept;
    if (held == null) {
      return;
    }
    boolean isUnwanted =
        !isReplica || held.log != disk.log() || disk.state() == JournalState.DISK_FULL;
    if (isUnwanted && turn.tryAcquire()) {
      thread.run(
          () -> {
            held.partial.discard();
            giveBack();
            return held;
          },
          (_, _) -> {});
    }
  }

  private void discard() {
    Kept held = kept;
    kept = null;
    if (held != null) {
      held.partial.discard();
    }
  }

  /** Leaves the file for the next start. */
  @Override
  public void close() {
    thread.close();
    Kept held = kept;
    if (held != null && turn.tryAcquire()) {
      try {
        held.partial.close();
      } catch (IOException e) {
        LOG.warn("Cannot close the partial base: {}", FileTrouble.of(e));
      } finally {
        giveBack();
      }
    }
  }
}
