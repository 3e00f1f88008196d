package dev.millrace.aof;

import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.FileTrouble;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;

/**
 * The state of a journal, and its wait for disk space or file descriptors. It is waiting for as
 * long as either of its two threads is.
 *
 * <p>Threads: any.
 */
final class JournalHealth {
  private static final long FULL_RETRY_NANOS = 100_000_000L;

  /** A deleted file returns its space only when the reader whose pin was revoked has closed it. */
  private static final int RETRIES_AFTER_DELETION = 5;

  private static final int ATTEMPTS_WITH_MISSING_FILE = 5;

  private final Environment environment;
  private final SegmentedLog log;
  private final FailureListener listener;
  private volatile JournalState state = JournalState.RUNNING;
  private volatile boolean givenUp;

  // Guarded by this.
  private int waitingThreads;

  JournalHealth(SegmentedLog log, FailureListener listener) {
    this.environment = log.environment();
    this.log = log;
    this.listener = listener;
  }

  JournalState state() {
    return state;
  }

  boolean isOver() {
    return state.isOver();
  }

  /** Ends every wait for space, now and later. */
  void giveUp() {
    givenUp = true;
  }

  boolean isGivenUp() {
    return givenUp;
  }

  /**
   * Repeats a step until it has the space and the descriptors it needs. Meanwhile the server
   * refuses writes.
   */
  void withRoom(DiskStep step) throws IOException {
    boolean waiting = false;
    int quietRetries = 0;
    int missing = 0;
    while (true) {
      try {
        step.run();
        if (waiting) {
          goesOn();
        }
        return;
      } catch (InterruptedIOException e) {
        // An interrupt must not cost the AOF its journal: the same again.
      } catch (NoSuchFileException e) {
        // Another program has deleted a temporary file or the directory. The step creates it again.
        if (++missing == ATTEMPTS_WITH_MISSING_FILE) {
          throw e;
        }
      } catch (DiskFullException e) {
        if (givenUp) {
          throw e;
        }
        // Other programs' files or a changed setting may let more go than before.
        quietRetries = log.retire() ? RETRIES_AFTER_DELETION : Math.max(0, quietRetries - 1);
        if (!waiting && quietRetries == 0) {
          waiting = true;
          lacks(JournalState.DISK_FULL, e);
        }
        environment.parkNanos(FULL_RETRY_NANOS);
      } catch (IOException e) {
        if (givenUp || !FileTrouble.isLackOfDescriptors(e)) {
          throw e;
        }
        if (!waiting) {
          waiting = true;
          lacks(JournalState.NO_DESCRIPTORS, e);
        }
        environment.parkNanos(FULL_RETRY_NANOS);
      }
    }
  }

  private synchronized void lacks(JournalState resource, IOException cause) {
    waitingThreads++;
    if (state == JournalState.RUNNING) {
      enter(resource, String.valueOf(cause.getMessage()));
    }
  }

  private synchronized void goesOn() {
    waitingThreads--;
    if (waitingThreads == 0 && state.isWaiting()) {
      enter(JournalState.RUNNING, "");
    }
  }

  synchronized void enter(JournalState next, String why) {
    state = next;
    if (next == JournalState.RUNNING || next == JournalState.STOPPED) {
      SegmentedLog.LOGGER.info("AOF journal: {}", next);
    } else {
      SegmentedLog.LOGGER.error("AOF journal: {}: {}", next, why);
    }
    listener.journalIs(next, why);
  }
}
