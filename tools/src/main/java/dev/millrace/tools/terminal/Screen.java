package dev.millrace.tools.terminal;

import java.io.PrintWriter;
import java.util.Locale;

/**
 * Prints plain lines and one progress bar at a time. On a terminal the bar is redrawn in place at
 * every percent; otherwise a line is printed every 20 %.
 *
 * <p>Owned by: one thread.
 */
public final class Screen {
  private static final int BAR_CELLS = 30;
  private static final int LINES_PER_BAR = 5;

  private final PrintWriter out;
  private final boolean terminal;
  private String drawn = "";
  private int lastStep = -1;

  /**
   * Creates a screen that prints to {@code out}.
   *
   * @param terminal whether {@code out} is an interactive terminal
   */
  public Screen(PrintWriter out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
  }

  /** Prints one line, erasing any progress bar. */
  public void println(String line) {
    erase();
    out.println(line);
    out.flush();
  }

  /**
   * Updates the progress bar.
   *
   * @param done the amount of work completed
   * @param total the total amount of work, in the same unit
   * @param text the text to print after the bar
   */
  public void progress(long done, long total, String text) {
    double share = total <= 0 ? 1 : Math.clamp((double) done / total, 0, 1);
    int percent = (int) (share * 100);
    int step = terminal ? percent : (int) (share * LINES_PER_BAR);
    if (step == lastStep) {
      return;
    }
    lastStep = step;
    int cells = (int) (share * BAR_CELLS);
    String bar =
        String.format(
            Locale.ROOT,
            "   [%s%s] %3d %%  %s",
            "#".repeat(cells),
            ".".repeat(BAR_CELLS - cells),
            percent,
            text);
    if (terminal) {
      // Pad with spaces to cover a longer previous line, which avoids terminal escape codes.
      out.print('\r' + bar + " ".repeat(Math.max(0, drawn.length() - bar.length())));
      drawn = bar;
    } else if (step > 0) {
      out.println(bar);
    }
    out.flush();
  }

  /** Ends the progress bar, leaving its last state visible. */
  public void progressDone() {
    if (!drawn.isEmpty()) {
      out.println();
    }
    drawn = "";
    lastStep = -1;
  }

  private void erase() {
    if (!drawn.isEmpty()) {
      out.print('\r' + " ".repeat(drawn.length()) + '\r');
      drawn = "";
    }
    lastStep = -1;
  }
}
