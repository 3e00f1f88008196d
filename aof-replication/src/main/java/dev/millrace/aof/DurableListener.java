package dev.millrace.aof;

/** Notified when stream bytes become durable. The reply gate is one such listener. */
@FunctionalInterface
public interface DurableListener {
  /**
   * Everything before {@code offset} is durable. Called on the journal thread after each successful
   * fsync, with rising offsets; must return quickly and must not throw.
   */
  void durable(long offset);
}
