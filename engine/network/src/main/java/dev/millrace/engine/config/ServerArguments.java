package dev.millrace.engine.config;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The server's command line: a configuration file, {@code -} for standard input, and {@code
 * --directive value…} options, which act as lines appended to the file.
 *
 * @param action the requested action
 * @param mode the server mode
 * @param file path of the configuration file, or null
 * @param readsStandardInput whether configuration is also read from standard input
 * @param options the options as configuration lines (ISO-8859-1)
 */
public record ServerArguments(
    Action action, Mode mode, @Nullable String file, boolean readsStandardInput, String options) {
  /** The action requested on the command line. */
  public enum Action {
    RUN,
    VERSION,
    HELP
  }

  /** Parses this process's command line from its raw bytes. */
  public static ServerArguments ofThisProcess(List<String> arguments) {
    return parseBytes(ArgumentBytes.ofThisProcess(arguments));
  }

  /** Parses command-line arguments. */
  public static ServerArguments parse(List<String> arguments) {
    return parseBytes(ArgumentBytes.encoded(arguments));
  }

  /**
   * Parses arguments that hold one byte per char. The argument after an option name is always its
   * value; more values follow until an argument starts with two hyphens. {@code --save} alone means
   * {@code save ""}.
   */
  private static ServerArguments parseBytes(List<String> words) {
    Mode atEnd = words.isEmpty() ? null : modeNamedBy(words.getLast());
    List<String> arguments = atEnd != null ? words.subList(0, words.size() - 1) : words;
    String first = arguments.isEmpty() ? "" : arguments.get(0);
    if (arguments.size() == 1) {
      switch (first) {
        case "-v", "--version" -> {
          return new ServerArguments(Action.VERSION, Mode.STANDALONE, null, false, "");
        }
        case "-h", "--help" -> {
          return new ServerArguments(Action.HELP, Mode.STANDALONE, null, false, "");
        }
        default -> {
          // Not a standalone flag; parsed below.
        }
      }
    }
    int at = 0;
    String file = null;
    boolean standardInput = false;
    if (!first.isEmpty() && !first.startsWith("-")) {
      file = new String(first.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
      at = 1;
    }
    StringBuilder options = new StringBuilder();
    boolean nameMayFollow = true;
    Mode mode = atEnd != null ? atEnd : Mode.STANDALONE;
    for (; at < arguments.size(); at++) {
      String word = arguments.get(at);
      boolean last = at == arguments.size() - 1;
      if (word.equals("-") && (at == 0 || last)) {
        standardInput = true;
      } else if (nameMayFollow && word.startsWith("--")) {
        Mode named = modeNamedBy(word);
        if (named != null) {
          mode = named;
          continue;
        }
        // The first option needs no separator, because the file content already ends with a
        // newline.
        if (!options.isEmpty()) {
          options.append('\n');
        }
        options.append(word.substring(2)).append(' ');
        boolean alone = word.indexOf(' ') < 0;
        boolean valueFollows = !last && !arguments.get(at + 1).startsWith("--");
        if (word.equalsIgnoreCase("--save") && !valueFollows) {
          options.append("\"\"");
        } else {
          nameMayFollow = !alone;
        }
      } else {
        options.append(ConfigSyntax.quote(word)).append(' ');
        nameMayFollow = true;
      }
    }
    return new ServerArguments(Action.RUN, mode, file, standardInput, options.toString());
  }

  private static @Nullable Mode modeNamedBy(String word) {
    return switch (word.toLowerCase(Locale.ROOT)) {
      case "--sentinel" -> Mode.SENTINEL;
      case "--voter" -> Mode.VOTER;
      default -> null;
    };
  }
}
