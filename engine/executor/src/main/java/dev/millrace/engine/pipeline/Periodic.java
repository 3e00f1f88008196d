package dev.millrace.engine.pipeline;

/** A short job that the executor runs periodically, between commands. */
@FunctionalInterface
public interface Periodic {
  /** Runs ten times a second; once a second on an idle server ({@link Ticks}). */
  void tick(long nowMillis);
}
