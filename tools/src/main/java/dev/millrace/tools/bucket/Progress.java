package dev.millrace.tools.bucket;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** Reports a transfer's progress every few seconds; short transfers stay silent. Thread-safe. */
public final class Progress {
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Consumer<String> report;
  private long reportedNanos;
  private long bytes;

  public Progress(Consumer<String> report) {
    this.report = report;
  }

  /**
   * Counts transferred bytes, and reports the progress if a report is due.
   *
   * @param line builds the message from the total in MB
   */
  public synchronized void add(long count, LongFunction<String> line) {
    reportedNanos = bytes == 0 ? System.nanoTime() : reportedNanos;
    bytes += count;
    if (System.nanoTime() - reportedNanos >= REPORT_NANOS) {
      reportedNanos = System.nanoTime();
      report.accept(line.apply(bytes >> 20));
    }
  }
}
