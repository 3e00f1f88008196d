package dev.millrace.bench.comparison;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.function.Supplier;

/** Prints what a run is doing, with the time since its start. */
public final class Progress {
  private final long startNanos = System.nanoTime();
  private final Supplier<PrintWriter> out;

  /**
   * Creates the progress printer. The writer is fetched on each use, because a picocli command has
   * no output writer until it runs.
   */
  public Progress(Supplier<PrintWriter> out) {
    this.out = out;
  }

  public Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  public void println(String text) {
    Duration elapsed = elapsed();
    out.get().printf("[%d:%02d] %s%n", elapsed.toMinutes(), elapsed.toSecondsPart(), text).flush();
  }
}
