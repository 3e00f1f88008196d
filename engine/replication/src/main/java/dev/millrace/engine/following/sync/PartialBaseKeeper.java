package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.append.JournalState;
import dev.millrace.aof.base.PartialBase;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.engine.admin.BackgroundThread;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.persistence.stream.CurrentAof;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a partially received base snapshot ({@link PartialBase}) between connections, so that a
 * full sync can resume. At most one file is kept (law L7).
 *
 * <p>The file is deleted if the master does not resume the transfer, this server is promoted, the
 * AOF is replaced, or the disk is full. It is kept when the master's address changes, because the
 * new master may have the same snapshot.
 *
 * <p>Threads: any master link thread, and a background thread that deletes the file for the
 * executor. A semaphore lets only one of them use the file at a time, because an old link may still
 * be writing when the new one connects.
 */
public final class PartialBaseKeeper implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PartialBaseKeeper.class);

  /**
   * The partial snapshot, and the AOF in whose directory it is stored. If there is no AOF, the
   * snapshot is in an unlinked temporary file.
   */
  private record Retained(PartialBase partial, @Nullable SegmentedLog log) {}

  private final CurrentAof aof;
  private final Supplier<@Nullable Path> directory;
  private final BackgroundThread thread;
  private final Semaphore fileLock = new Semaphore(1);
  // Written only while holding the semaphore.
  private volatile @Nullable Retained retained;
  private @Nullable IOException lastWriteFailure;

  /**
   * Creates a keeper with no partial snapshot.
   *
   * @param directory where an anonymous file is created if there is no AOF; null if none may be
   */
  public PartialBaseKeeper(
      CurrentAof aof, Supplier<@Nullable Path> directory, BackgroundThread thread) {
    this.aof = aof;
    this.directory = directory;
    this.thread = thread;
  }

  /**
   * Looks for a partial snapshot left from before the restart. Does file I/O. Call before the first
   * master link starts.
   */
  public void restore() {
    SegmentedLog log = aof.current();
    try {
      PartialBase found = log == null ? null : PartialBase.findIn(log.drafts());
      retained = found == null ? null : new Retained(found, log);
    } catch (IOException e) {
      LOG.warn("Cannot resume the full sync from before this start: {}", FileErrors.of(e));
    }
  }

  /**
   * Describes the partial snapshot that a master can be asked to resume, or returns null if there
   * is none.
   */
  @Nullable BasePart receivedPart() throws InterruptedException {
    fileLock.acquire();
    try {
      Retained held = retained;
      if (held == null) {
        return null;
      }
      held.partial.requireInPlace();
      return held.partial.part();
    } catch (IOException e) {
      LOG.warn("Cannot resume the full sync: {}", FileErrors.of(e));
      return null;
    } finally {
      release();
    }
  }

  /**
   * Gives a transfer exclusive use of the partial snapshot file, until the returned store is
   * closed.
   *
   * @return null if no file can be created; the transfer is then not resumable
   */
  @Nullable FullSyncStore acquire(
      MasterLink link, BasePart start, BaseTrailer trailer, @Nullable SegmentedLog log)
      throws IOException, InterruptedException {
    fileLock.acquire();
    FullSyncStore store = null;
    try {
      FullSync.requireCurrentLink(!link.isClosed());
      PartialBase partial = start.isResumed() ? resume(start, log) : create(start.base(), log);
      store =
          partial == null
              ? null
              : new ResumableFullSyncLog(log, partial, trailer, link, this::release);
      return store;
    } finally {
      if (store == null) {
        release();
      }
    }
  }

  private PartialBase resume(BasePart start, @Nullable SegmentedLog log) throws IOException {
    Retained held = retained;
    if (held == null || held.log != log || !held.partial.part().equals(start)) {
      discard();
      throw new IOException("the partial base that the master resumes is no longer held");
    }
    return held.partial;
  }

  private @Nullable PartialBase create(BaseIdentity base, @Nullable SegmentedLog log)
      throws IOException {
    discard();
    Path place = directory.get();
    if (place == null) {
      return null;
    }
    PartialBase partial =
        log == null
            ? createAnonymous(place, base)
            : log.isInMemory() ? null : PartialBase.createIn(log.drafts(), base);
    if (partial == null) {
      LOG.warn(
          "This full sync starts again if its link breaks. To be resumed, it needs a writable {}"
              + " with room for twice the master's base, which is announced with {} bytes",
          place,
          base.bytes());
    } else {
      retained = new Retained(partial, log);
    }
    return partial;
  }

  /**
   * Creates an unlinked temporary file for the snapshot, or returns null if that fails. The full
   * sync then continues without this file, and cannot be resumed. The failure is not fatal, because
   * a replica that has no AOF must be able to sync even if its disk is unusable.
   */
  private @Nullable PartialBase createAnonymous(Path place, BaseIdentity base) {
    // Create no file if the previous one could not be written, because this one would probably fail
    // too. For example, a disk quota may be exhausted, which the check for free space cannot
    // detect.
    IOException failure = lastWriteFailure;
    lastWriteFailure = null;
    if (failure == null) {
      try {
        return PartialBase.createAnonymous(place, base);
      } catch (IOException e) {
        failure = e;
      }
    }
    LOG.warn("Cannot write the master's base to a file: {}", FileErrors.of(failure));
    return null;
  }

  private void release() {
    Retained held = retained;
    if (held != null && !held.partial.isOpen()) {
      lastWriteFailure = held.partial.writeFailure();
      retained = null;
    }
    fileLock.release();
  }

  /** Deletes the partial snapshot, because this link's master chose not to resume it. */
  void discardFor(MasterLink link) throws InterruptedException {
    fileLock.acquire();
    try {
      // If this master link is closed, keep the partial snapshot. A newer link may need it.
      if (!link.isClosed()) {
        discard();
      }
    } finally {
      release();
    }
  }

  /**
   * Deletes the partial snapshot in the background if it is no longer usable or the disk is full.
   * Runs on the executor thread and never blocks.
   */
  public void discardIfUnusable(boolean isReplica) {
    Retained held = retained;
    if (held == null) {
      return;
    }
    boolean isUnwanted =
        !isReplica || held.log != aof.current() || aof.state() == JournalState.DISK_FULL;
    if (isUnwanted && fileLock.tryAcquire()) {
      thread.run(
          () -> {
            held.partial.discard();
            release();
            return held;
          },
          (_, _) -> {});
    }
  }

  private void discard() {
    Retained held = retained;
    retained = null;
    if (held != null) {
      held.partial.discard();
    }
  }

  /**
   * Closes the partial snapshot without deleting it, so that the full sync can resume after a
   * restart.
   */
  @Override
  public void close() {
    thread.close();
    Retained held = retained;
    if (held != null && fileLock.tryAcquire()) {
      try {
        held.partial.close();
      } catch (IOException e) {
        LOG.warn("Cannot close the partial base: {}", FileErrors.of(e));
      } finally {
        release();
      }
    }
  }
}
