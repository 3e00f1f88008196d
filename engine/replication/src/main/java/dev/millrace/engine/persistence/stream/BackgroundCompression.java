package dev.millrace.engine.persistence.stream;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.compression.SegmentCompression;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.transfer.RateLimit;
import dev.millrace.aof.transfer.ThreadPriority;
import dev.millrace.backlog.Cooldown;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.pipeline.Periodic;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compresses older AOF segments if {@code aof-compression} is on. The work runs on a
 * lowest-priority thread, which exits when there is nothing to compress.
 *
 * <p>Owned by: executor thread. The compression thread reports its outcome through {@code state}.
 */
public final class BackgroundCompression implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundCompression.class);
  private static final int NICE = 19;
  private static final long RETRY_MILLIS = 10_000;

  private enum State {
    IDLE,
    RUNNING,
    /** The last run stopped early, because of a failure or lack of disk space. */
    INTERRUPTED
  }

  private final Environment environment;
  private final PersistenceSettings settings;
  private final CurrentAof aof;
  private final RateLimit rate;
  private final Cooldown retry = new Cooldown(RETRY_MILLIS);
  private volatile State state = State.IDLE;
  private volatile boolean isClosed;

  // Owned by the compression thread.
  private String lastFailure = "";

  public BackgroundCompression(
      Environment environment, PersistenceSettings settings, CurrentAof aof) {
    this.environment = environment;
    this.settings = settings;
    this.aof = aof;
    this.rate = new RateLimit(environment, settings.aofCompressionRate::value);
  }

  /** Starts the compression thread if there is work for it. Called once a second. */
  @Override
  public void tick(long nowMillis) {
    if (state == State.INTERRUPTED) {
      retry.start(nowMillis);
      state = State.IDLE;
    }
    SegmentedLog log = aof.current();
    if (state != State.IDLE || shouldStop() || log == null || !retry.isOver(nowMillis)) {
      return;
    }
    SegmentCompression segments = log.compression();
    if (aof.isWriting() && segments.hasWork()) {
      state = State.RUNNING;
      ThreadPriority.newLowPriorityThread(environment, "aof-compression", NICE, () -> run(segments))
          .start();
    }
  }

  private void run(SegmentCompression segments) {
    State outcome = State.INTERRUPTED;
    try {
      while (segments.compressNext(this::throttle)) {
        lastFailure = "";
      }
      if (shouldStop() || !segments.hasWork()) {
        outcome = State.IDLE;
      }
    } catch (IOException | RuntimeException e) {
      String cause = FileErrors.of(e);
      if (!cause.equals(lastFailure)) {
        LOG.warn("Cannot compress an AOF segment, which stays plain; retrying: {}", cause);
      }
      lastFailure = cause;
    } finally {
      state = outcome;
    }
  }

  private boolean throttle(long bytes) {
    rate.throttle(bytes, this::shouldStop);
    return !shouldStop();
  }

  private boolean shouldStop() {
    return isClosed || !settings.aofCompression.value();
  }

  /** Cancels any running compression without waiting for it. May be called from any thread. */
  public void close() {
    isClosed = true;
  }
}
