package dev.millrace.tools.terminal;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Shows the newest {@link Work} in the last line of a terminal, and takes that line away before any
 * other output.
 *
 * <p>Threads: any.
 */
public final class StatusLine {
  /** A tool that ends sooner shows nothing. */
  private static final Duration FIRST_DRAWN = Duration.ofSeconds(1);

  private static final Duration REDRAWN = Duration.ofMillis(250);

  private final PrintStream terminal;
  private int drawnColumns;
  private boolean isInsideLine;

  /** Creates a line that stays empty until {@link #start}. */
  public StatusLine(PrintStream terminal) {
    this.terminal = terminal;
  }

  /** Draws the line regularly, until the process ends. */
  public void start() {
    var _ =
        Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("status-line").factory())
            .scheduleWithFixedDelay(
                this::draw, FIRST_DRAWN.toMillis(), REDRAWN.toMillis(), TimeUnit.MILLISECONDS);
    Runtime.getRuntime().addShutdownHook(new Thread(this::end));
  }

  private void draw() {
    show(Work.describeNewest(System.nanoTime()));
  }

  synchronized void show(String text) {
    if (!isInsideLine && (drawnColumns > 0 || !text.isEmpty())) {
      // Spaces cover the rest of a longer line, so no escape codes are needed.
      terminal.print('\r' + text + " ".repeat(Math.max(0, drawnColumns - text.length())) + '\r');
      terminal.flush();
      drawnColumns = text.length();
    }
  }

  private synchronized void end() {
    show("");
    isInsideLine = true;
  }

  /** Wraps a stream that may lead to the same terminal. */
  public OutputStream beside(OutputStream stream) {
    return new FilterOutputStream(stream) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        if (length > 0) {
          synchronized (StatusLine.this) {
            show("");
            isInsideLine = bytes[offset + length - 1] != '\n';
            out.write(bytes, offset, length);
          }
        }
      }
    };
  }
}
