package dev.millrace.engine.keyspace;

import java.util.function.LongSupplier;

/**
 * The keyspace's clock, injected so that tests can control it. The executor freezes {@link #millis}
 * during a command, transaction or script, so that no key expires partway through.
 */
public interface KeyspaceClock {
  /** Unix time in milliseconds, as of the command being executed. */
  long millis();

  /** Monotonic nanoseconds for time budgets; not frozen during a command. */
  long nanos();

  /**
   * Returns a clock that uses {@code millis} for wall time and System.nanoTime for elapsed time.
   */
  static KeyspaceClock of(LongSupplier millis) {
    return of(millis, System::nanoTime);
  }

  static KeyspaceClock of(LongSupplier millis, LongSupplier nanos) {
    return new KeyspaceClock() {
      @Override
      public long millis() {
        return millis.getAsLong();
      }

      @Override
      public long nanos() {
        return nanos.getAsLong();
      }
    };
  }
}
