package dev.millrace.aof.core;

import dev.millrace.aof.files.DiskStep;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the fsync latency of AOF segments.
 *
 * <p>Written by the fsync thread; read by any thread.
 */
public final class FsyncTimes {
  private final Environment environment;
  private volatile boolean running;
  private volatile long startedNanos;
  private volatile long lastNanos;
  private final AtomicLong count = new AtomicLong();

  FsyncTimes(Environment environment) {
    this.environment = environment;
  }

  public void time(DiskStep fsync) throws IOException {
    startedNanos = environment.nanoTime();
    running = true;
    try {
      fsync.run();
    } finally {
      lastNanos = environment.nanoTime() - startedNanos;
      count.incrementAndGet();
      running = false;
    }
  }

  /** Whether an fsync is in progress. */
  public boolean isRunning() {
    return running;
  }

  /** How long the fsync in progress has taken so far; 0 when there is none. */
  public long currentNanos() {
    if (!running) {
      return 0;
    }
    long started = startedNanos;
    return environment.nanoTime() - started;
  }

  /** The number of fsyncs that have ended. */
  public long count() {
    return count.get();
  }

  /** Duration of the last fsync; 0 before the first. */
  public long lastNanos() {
    return lastNanos;
  }
}
