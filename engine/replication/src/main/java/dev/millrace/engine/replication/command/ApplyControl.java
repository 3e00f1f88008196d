package dev.millrace.engine.replication.command;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Controls a delayed replica ({@code repl-apply-delay}), which writes its master's stream to the
 * AOF immediately and applies it later.
 *
 * <p>Runs on: executor thread.
 */
public interface ApplyControl {
  /** The dataset's replication offset: the end of the last applied command or transaction. */
  long appliedOffset();

  /** Sets the stop point: no command or transaction that ends after {@code offset} is applied. */
  void until(long offset);

  /**
   * Sets the stop point: nothing received after the Unix time {@code millis} is applied.
   *
   * @return false if later data has already been applied
   */
  boolean untilTime(long millis);

  /**
   * Applies writes without delay, up to any stop point set by {@link #until}. Lasts until {@link
   * #resume}.
   */
  void catchUp();

  /** Clears the stop point and catch-up mode, and returns to the configured delay. */
  void resume();

  /**
   * Persists the stop point set by {@link #until} across restarts.
   *
   * @param then called later with the error, or with null on success
   */
  void saveLimit(Consumer<@Nullable String> then);
}
