package dev.millrace.engine.config;

/**
 * Thrown when a directive's value is invalid or cannot be applied. The message is shown to the
 * user, and matches Redis's where Redis has the same error.
 */
public final class ConfigException extends Exception {
  private static final long serialVersionUID = 1L;

  public ConfigException(String message) {
    super(message, null, false, false);
  }

  /** The error message. */
  public String text() {
    String message = getMessage();
    return message == null ? "" : message;
  }
}
