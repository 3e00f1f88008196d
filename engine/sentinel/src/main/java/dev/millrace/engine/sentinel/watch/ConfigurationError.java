package dev.millrace.engine.sentinel.watch;

/** An invalid configuration line. */
public final class ConfigurationError extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int line;

  ConfigurationError(int line, String message) {
    super(message);
    this.line = line;
  }

  /** The zero-based index of the line. */
  public int line() {
    return line;
  }
}
