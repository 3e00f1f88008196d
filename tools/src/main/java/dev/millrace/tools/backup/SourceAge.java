package dev.millrace.tools.backup;

import dev.millrace.tools.resp.InfoText;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Warns when the server being backed up is a stale replica. The backup continues, because old data
 * is better than none. The data in the backup is then older than its timestamps suggest.
 *
 * <p>Owned by: one thread; any thread may call {@link #staleMillis}.
 */
final class SourceAge {
  private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Consumer<String> report;
  private volatile long staleMillis;
  private long reportedNanos;

  SourceAge(Consumer<String> report) {
    this.report = report;
  }

  /**
   * Reads from the server's {@code INFO replication} whether its data is stale, and how old it is.
   */
  void update(InfoText info) throws IOException {
    boolean wasStale = staleMillis > 0;
    if (!info.text("master_data_stale").equals("1")) {
      staleMillis = 0;
      if (wasStale) {
        report.accept("the source is no longer stale");
      }
      return;
    }
    long age = info.number("master_data_age_ms");
    // The server reports a negative age if it does not know how old its data is. Use a huge age
    // instead, so that alerts on the backup's lag still fire.
    staleMillis = age < 0 ? System.currentTimeMillis() : Math.max(1, age);
    if (!wasStale || System.nanoTime() - reportedNanos >= REPEAT_NANOS) {
      reportedNanos = System.nanoTime();
      report.accept(
          "the source is a stale replica: its data, and so the backup's, is "
              + (age < 0 ? "of unknown age" : "up to " + Math.ceilDiv(age, 1000) + " s old"));
    }
  }

  /** Returns how old the server's data is if the server is a stale replica, and 0 otherwise. */
  long staleMillis() {
    return staleMillis;
  }
}
