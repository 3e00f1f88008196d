package dev.millrace.engine.admin;

import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking work, such as file I/O, on another thread and passes the result back.
 * Implementations must bound their queue, and reject a task by invoking its callback with an
 * exception.
 */
@FunctionalInterface
public interface OffExecutor {
  /**
   * Runs {@code work} on another thread.
   *
   * @param callback called on the executor thread with either the result or the failure; the other
   *     is null
   */
  <T> void run(Callable<T> work, BiConsumer<@Nullable T, @Nullable Exception> callback);
}
