package dev.millrace.engine.replication;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Controls a delayed replica ({@code repl-apply-delay}), which writes its master's stream to the
 * AOF immediately and applies it later.
 *
 * <p>Runs on: executor thread.
 */
public interface ApplyControl {
  /** Replication offset of the dataset: the end of the last unit applied. */
  long appliedOffset();

  /** Sets a limit: no unit that ends after {@code offset} is applied. */
  void until(long offset);

  /**
   * Sets a limit: nothing received after the Unix time {@code millis} is applied.
   *
   * @return false if later data has already been applied
   */
  boolean untilTime(long millis);

  /** Applies the stream up to the limit without delay, until {@link #resume}. */
  void catchUp();

  /** Clears the limit and catch-up mode, and returns to the configured delay. */
  void resume();

  /**
   * Persists the limit across restarts.
   *
   * @param then called later, with null once it is on disk, or with the error
   */
  void saveLimit(Consumer<@Nullable String> then);
}
