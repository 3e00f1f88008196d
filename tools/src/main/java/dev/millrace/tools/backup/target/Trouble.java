package dev.millrace.tools.backup.target;

import dev.millrace.aof.files.FileErrors;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Limits repeated error messages. A new failure is reported immediately, and the same failure at
 * most once a minute. Thread-safe.
 */
public final class Trouble {
  private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Consumer<String> report;
  private String last = "";
  private long lastNanos;

  public Trouble(Consumer<String> report) {
    this.report = report;
  }

  /**
   * Describes a failure. An unexpected exception may only wrap the real problem, so its root cause
   * is appended.
   */
  public static String describe(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return FileErrors.of(failure)
        + (failure instanceof IOException || failure.getCause() == null
            ? ""
            : ", caused by " + root);
  }

  public synchronized void report(String text) {
    if (!text.equals(last) || System.nanoTime() - lastNanos > REPEAT_NANOS) {
      last = text;
      lastNanos = System.nanoTime();
      report.accept(text);
    }
  }

  /** Clears the failure, and returns whether there was one. */
  public synchronized boolean end() {
    boolean existed = !last.isEmpty();
    last = "";
    return existed;
  }
}
