package dev.millrace.engine.config;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The configuration cannot be loaded; the server must not start. Carries the whole text to print.
 */
public final class ConfigFileException extends Exception {
  private static final long serialVersionUID = 1L;

  /**
   * One error of a configuration.
   *
   * @param included the name of the included file that has the error, with a leading space;
   *     otherwise empty
   * @param line the 1-based line number, or 0 if the error is not specific to a line. Command-line
   *     options count as extra lines at the end of the file
   * @param content the line, which may contain a password
   */
  public record Problem(String included, int line, String content, String error) {
    Problem(String error) {
      this("", 0, "", error);
    }

    private String text() {
      String place =
          "Reading the configuration file%s, at line %s\n>>> '%s'\n"
              .formatted(included, line, content);
      return ByteText.readable((line > 0 ? place : "") + error + "\n")
          .replaceAll("[\\p{Cntrl}&&[^\t\n]]", "?");
    }
  }

  private final transient List<Problem> problems;

  /** Creates the exception. The message is printed verbatim, and must include its line endings. */
  public ConfigFileException(String message) {
    super(message, null, false, false);
    this.problems = List.of(new Problem(message.strip()));
  }

  /** Lists the problems under a heading with the product's name and version. */
  ConfigFileException(String product, List<Problem> problems) {
    super(
        "\n*** FATAL CONFIG FILE ERROR ("
            + product
            + ") ***\n"
            + problems.stream().map(Problem::text).collect(Collectors.joining("\n")),
        null,
        false,
        false);
    this.problems = List.copyOf(problems);
  }

  /** The errors, in the order in which they were found. */
  public List<Problem> problems() {
    return problems;
  }

  /** The text to print, in Unicode. */
  public String text() {
    String message = getMessage();
    return message == null ? "" : message;
  }
}
