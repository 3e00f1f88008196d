package dev.millrace.engine.testing;

/**
 * An error reply as a value, so that tests can compare its exact text.
 *
 * @param text the error line without the leading dash, for example {@code ERR syntax error}
 */
public record RespError(String text) {
  /** Returns the error's first word, such as {@code ERR}, {@code WRONGTYPE} or {@code LOADING}. */
  public String code() {
    int space = text.indexOf(' ');
    return space < 0 ? text : text.substring(0, space);
  }
}
