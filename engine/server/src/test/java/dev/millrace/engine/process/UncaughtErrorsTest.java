package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * An uncaught OutOfMemoryError terminates the process; other uncaught exceptions are only logged.
 */
class UncaughtErrorsTest {
  private final AtomicInteger exits = new AtomicInteger();
  private final UncaughtErrors handler = new UncaughtErrors(exits::incrementAndGet);

  @Test
  void shouldExitOnlyOnOutOfMemoryError() {
    handler.uncaughtException(Thread.currentThread(), new StacklessOom("no thread can be started"));
    assertThat(exits).hasValue(1);
    IllegalStateException defect = new IllegalStateException("a defect");
    defect.setStackTrace(new StackTraceElement[0]);
    handler.uncaughtException(Thread.currentThread(), defect);
    assertThat(exits).hasValue(1);
  }

  @Test
  void shouldExitEvenIfLoggingTheErrorRunsOutOfMemory() {
    StacklessOom unloggable =
        new StacklessOom("no buffer can be had") {
          private static final long serialVersionUID = 1;

          @Override
          public String getMessage() {
            throw new OutOfMemoryError("Java heap space");
          }
        };
    assertThatThrownBy(() -> handler.uncaughtException(Thread.currentThread(), unloggable))
        .hasMessage("Java heap space");
    assertThat(exits).hasValue(1);
  }

  /**
   * An OutOfMemoryError without a stack trace. It simulates the error that the JDK throws when it
   * cannot allocate a thread or a direct buffer.
   */
  private static class StacklessOom extends OutOfMemoryError {
    private static final long serialVersionUID = 1;

    StacklessOom(String message) {
      super(message);
      setStackTrace(new StackTraceElement[0]);
    }
  }
}
