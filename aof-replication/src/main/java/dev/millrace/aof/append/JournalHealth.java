package dev.millrace.aof.append;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.retention.LogRetention;
import dev.millrace.aof.retention.RetentionPass;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the state of a {@link Journal}, and retries disk operations that failed for lack of space
 * or file descriptors. The state reports the shortage as long as one of the journal's threads is
 * still retrying.
 *
 * <p>Thread-safe.
 */
final class JournalHealth {
  private static final Logger LOG = LoggerFactory.getLogger(JournalHealth.class);

  private static final long FULL_RETRY_NANOS = 100_000_000L;

  /**
   * After an old file was deleted to make room, a failed operation is retried this many times
   * before the disk is reported as full. The kernel frees the space only when the file's last
   * reader closes it, which may take a moment.
   */
  private static final int RETRIES_AFTER_DELETION = 5;

  private static final int ATTEMPTS_WITH_MISSING_FILE = 5;

  private final Environment environment;
  private final LogRetention retention;
  private final FailureListener listener;
  private volatile JournalState state = JournalState.RUNNING;
  private volatile boolean aborted;

  // Guarded by this.
  private int waitingThreads;

  JournalHealth(Catalog log, LogRetention retention, FailureListener listener) {
    this.environment = log.environment();
    this.retention = retention;
    this.listener = listener;
  }

  JournalState state() {
    return state;
  }

  boolean isTerminated() {
    return state.isTerminal();
  }

  /** Aborts current and future waits for disk space. */
  void abortWaits() {
    aborted = true;
  }

  boolean isAborted() {
    return aborted;
  }

  /**
   * Retries a step until enough disk space and file descriptors are available. The server refuses
   * writes in the meantime.
   */
  void runWithRetry(DiskStep step) throws IOException {
    boolean waiting = false;
    int quietRetries = 0;
    int missing = 0;
    RetentionPass pass = null;
    while (true) {
      try {
        step.run();
        if (waiting) {
          stopWaiting();
        }
        return;
      } catch (InterruptedIOException e) {
        // An interrupt must not stop the journal, so retry.
      } catch (NoSuchFileException e) {
        // Another program has deleted a temporary file or the directory. The retry recreates it.
        if (++missing == ATTEMPTS_WITH_MISSING_FILE) {
          throw e;
        }
      } catch (DiskFullException e) {
        if (aborted) {
          throw e;
        }
        // Try to free space by running retention. It may delete more than last time, because the
        // free space or the settings may have changed.
        pass = pass == null ? retention.newPass() : pass;
        if (deleteNext(pass)) {
          // One file may be enough for the step.
          continue;
        }
        boolean hasFreed =
            pass.hasFreedSpace() || (quietRetries <= 1 && retention.deleteSpareFile() > 0);
        pass = null;
        quietRetries = hasFreed ? RETRIES_AFTER_DELETION : Math.max(0, quietRetries - 1);
        if (!waiting && quietRetries == 0) {
          waiting = true;
          startWaiting(JournalState.DISK_FULL, e);
        }
        environment.parkNanos(FULL_RETRY_NANOS);
      } catch (IOException e) {
        if (aborted || !FileErrors.isLackOfDescriptors(e)) {
          throw e;
        }
        if (!waiting) {
          waiting = true;
          startWaiting(JournalState.NO_DESCRIPTORS, e);
        }
        environment.parkNanos(FULL_RETRY_NANOS);
      }
    }
  }

  /** Deletes a file that is no longer retained. Returns whether there was one. */
  private static boolean deleteNext(RetentionPass pass) throws IOException {
    try {
      return pass.advance();
    } catch (IOException e) {
      if (FileErrors.isLackOfDescriptors(e)) {
        return false;
      }
      throw e;
    }
  }

  private synchronized void startWaiting(JournalState resource, IOException cause) {
    waitingThreads++;
    if (state == JournalState.RUNNING) {
      enter(resource, String.valueOf(cause.getMessage()));
    }
  }

  private synchronized void stopWaiting() {
    waitingThreads--;
    if (waitingThreads == 0 && state.isWaiting()) {
      enter(JournalState.RUNNING, "");
    }
  }

  synchronized void enter(JournalState next, String reason) {
    state = next;
    if (next == JournalState.RUNNING || next == JournalState.STOPPED) {
      LOG.info("AOF journal: {}", next);
    } else {
      LOG.error("AOF journal: {}: {}", next, reason);
    }
    listener.onStateChange(next, reason);
  }
}
