package dev.millrace.engine.config;

import org.jspecify.annotations.Nullable;

/**
 * The configuration cannot be loaded; the server must not start. Carries the whole text to print.
 */
public final class ConfigFileException extends Exception {
  private static final long serialVersionUID = 1L;

  /** Creates the exception. The message is printed verbatim, and must include its line endings. */
  public ConfigFileException(String message) {
    super(message, null, false, false);
  }

  /**
   * Creates an exception whose message says where in the configuration the error is.
   *
   * @param product name and version for the heading
   * @param included the name of the included file that has the error, with a leading space;
   *     otherwise empty
   * @param line the 1-based line number, or 0 if the error is not specific to a line. Command-line
   *     options count as extra lines at the end of the file
   */
  static ConfigFileException at(
      String product, String included, int line, @Nullable String content, String error) {
    StringBuilder text = new StringBuilder();
    text.append("\n*** FATAL CONFIG FILE ERROR (").append(product).append(") ***\n");
    if (line > 0) {
      text.append("Reading the configuration file").append(included);
      text.append(", at line ").append(line).append('\n');
      text.append(">>> '").append(content).append("'\n");
    }
    return new ConfigFileException(text.append(error).append('\n').toString());
  }

  /** The text to print. */
  public String text() {
    String message = getMessage();
    return message == null ? "" : message;
  }
}
