package dev.millrace.engine.persistence;

import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.persistence.lifecycle.AofLifeCycle;
import dev.millrace.engine.persistence.rdb.ForeignDumps;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Notices a dump that another program writes into {@code dir} beside an AOF: once a second, and at
 * a shutdown. See {@link ForeignDumps#notePresent}.
 *
 * <p>Owned by: executor thread.
 */
final class DumpWatch {
  /** A dump on a volume that hangs must not keep the server from stopping. */
  private static final long FINAL_CHECK_MILLIS_MAX = 2000;

  private final ForeignDumps dumps;
  private final AofLifeCycle lifeCycle;
  private final OffExecutor thread;
  private AtomicBoolean isRunning = new AtomicBoolean();
  private @Nullable AtomicBoolean isFinalCheckRunning;
  private long finalCheckMillis;

  DumpWatch(ForeignDumps dumps, AofLifeCycle lifeCycle, OffExecutor thread) {
    this.dumps = dumps;
    this.lifeCycle = lifeCycle;
    this.thread = thread;
  }

  void tick() {
    if (!isRunning.get()) {
      isRunning = check();
    }
  }

  /** Whether a shutdown must keep waiting for its check. The first call starts that. */
  boolean isCheckAwaited(long nowMillis) {
    if (isFinalCheckRunning == null) {
      isFinalCheckRunning = check();
      finalCheckMillis = nowMillis;
    }
    return isFinalCheckRunning.get() && nowMillis - finalCheckMillis < FINAL_CHECK_MILLIS_MAX;
  }

  void resetFinalCheck() {
    isFinalCheckRunning = null;
  }

  /** Starts a check. The result is true while that runs. */
  private AtomicBoolean check() {
    // In any other state, the directory may hold an AOF that is about to be replaced.
    AtomicBoolean running = new AtomicBoolean(lifeCycle.isReadAtStart() && !lifeCycle.isLost());
    if (running.get()) {
      // The thread ends the wait itself, because the executor runs no callback during a script.
      thread.run(
          () -> {
            try {
              dumps.notePresent();
            } finally {
              running.set(false);
            }
            return running;
          },
          (_, _) -> running.set(false));
    }
    return running;
  }
}
