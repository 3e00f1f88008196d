package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Pauses.Held;

/**
 * Stalls write commands while the disk cannot keep up (law L7). Other commands still run.
 *
 * <p>Runs on: executor thread.
 */
public interface BackPressure {
  /**
   * Returns which commands must wait for the disk now. The time comes from {@code
   * System.nanoTime()}.
   */
  Held held(long nowNanos);

  /**
   * Called after each executor loop iteration has published its writes to the replication stream.
   */
  void published();
}
