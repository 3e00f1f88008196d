package dev.millrace.engine.config;

/** Thrown when a line of a {@link LinesDirective} is invalid. */
public final class LineRefusedException extends Exception {
  private static final long serialVersionUID = 1L;

  private final int line;

  /**
   * Creates the exception.
   *
   * @param line zero-based index among the directive's lines
   * @param why the error message
   */
  public LineRefusedException(int line, String why) {
    super(why);
    this.line = line;
  }

  /** Zero-based index of the invalid line. */
  int line() {
    return line;
  }
}
