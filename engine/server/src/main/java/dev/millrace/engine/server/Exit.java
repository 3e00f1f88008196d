package dev.millrace.engine.server;

/**
 * The outcome of a server shutdown.
 *
 * @param status the process's exit status
 * @param cause the server log message that explains a nonzero status; otherwise empty
 */
public record Exit(int status, String cause) {
  static final Exit CLEAN = new Exit(0, "");

  static Exit failed(String cause) {
    return new Exit(1, cause);
  }

  /** Whether the server stopped without losing any write from the AOF. */
  public boolean isClean() {
    return status == 0;
  }
}
