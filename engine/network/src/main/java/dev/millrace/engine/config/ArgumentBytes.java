package dev.millrace.engine.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Recovers the raw bytes of the command-line arguments, one char per byte. The JVM decodes
 * arguments by locale. In the {@code C} locale, common in containers, that corrupts non-ASCII
 * characters such as {@code ä} in a password. The kernel still has the original bytes.
 *
 * <p>Owned by: the startup thread.
 */
final class ArgumentBytes {
  private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");

  private ArgumentBytes() {}

  /**
   * Returns the original bytes of {@code main}'s arguments, before the JVM decoded them. Each char
   * of the result holds one byte.
   */
  static List<String> ofThisProcess(List<String> arguments) {
    if (arguments.stream().allMatch(ArgumentBytes::isAscii)) {
      return arguments;
    }
    try {
      return from(Files.readString(COMMAND_LINE, StandardCharsets.ISO_8859_1), arguments);
    } catch (IOException notLinux) {
      return encoded(arguments);
    }
  }

  /**
   * Takes the application's arguments from the end of the command line, after the JVM options.
   *
   * @param commandLine NUL-terminated arguments
   */
  static List<String> from(String commandLine, List<String> arguments) {
    List<String> words = List.of(commandLine.split("\0", -1));
    int end = words.size() - 1;
    int start = end - arguments.size();
    if (start < 0) {
      return encoded(arguments);
    }
    List<String> last = words.subList(start, end);
    for (int i = 0; i < last.size(); i++) {
      if (isAscii(arguments.get(i)) && !last.get(i).equals(arguments.get(i))) {
        return encoded(arguments); // the command line does not match main's arguments
      }
    }
    return last;
  }

  /** Encodes the arguments as UTF-8, one char per byte. */
  static List<String> encoded(List<String> arguments) {
    return arguments.stream().map(ByteText::of).toList();
  }

  private static boolean isAscii(String word) {
    return word.chars().allMatch(c -> c < 128);
  }
}
