package dev.millrace.engine.pipeline;

import dev.millrace.engine.command.Pauses.Held;

/**
 * Stalls writers while the disk cannot keep up (L7). Other commands still run.
 *
 * <p>Runs on: executor thread.
 */
public interface BackPressure {
  /** Which commands must wait at the given {@code System.nanoTime()}. */
  Held held(long nowNanos);

  /** Called at the end of each round, after its stream bytes are published. */
  void published();
}
