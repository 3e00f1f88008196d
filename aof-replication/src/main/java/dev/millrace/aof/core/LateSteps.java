package dev.millrace.aof.core;

import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.DiskStep;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the disk operations that startup must complete before the first append to the AOF. If the
 * disk is full, the operations are deferred, so that the server can still start and serve reads.
 * The journal then runs them in order before its first write.
 *
 * <p>Owned by: the thread that starts the server, then the journal thread.
 */
public final class LateSteps {
  private static final Logger LOG = LoggerFactory.getLogger(LateSteps.class);

  private final Queue<DiskStep> pending = new ConcurrentLinkedQueue<>();

  /** Runs a step after any pending steps, or defers it if the disk is full. */
  public void add(DiskStep step) throws IOException {
    pending.add(step);
    try {
      finish();
    } catch (DiskFullException e) {
      LOG.warn("AOF file operation postponed until disk space is freed: {}", e.getMessage());
    }
  }

  /**
   * Runs the pending steps.
   *
   * @throws DiskFullException if the disk is still full
   */
  void finish() throws IOException {
    while (!pending.isEmpty()) {
      pending.element().run();
      pending.remove();
    }
  }

  /** Whether all deferred steps have run. Thread-safe. */
  public boolean isFinished() {
    return pending.isEmpty();
  }
}
