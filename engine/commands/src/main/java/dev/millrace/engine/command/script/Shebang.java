package dev.millrace.engine.command.script;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.ConfigSyntax;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The parsed first line of a script or library, {@code #!lua name=x flags=a,b}.
 *
 * <p>Immutable.
 */
final class Shebang {
  private final @Nullable Set<ScriptFlag> flags;
  private final String name;
  private final byte[] code;

  private Shebang(@Nullable Set<ScriptFlag> flags, String name, byte[] code) {
    this.flags = flags;
    this.name = name;
    this.code = code;
  }

  /** The script's declared flags; null if it has no shebang line. */
  @Nullable Set<ScriptFlag> flags() {
    return flags;
  }

  /** The name of a library, empty for a script. */
  String name() {
    return name;
  }

  /**
   * The source without the shebang text. The line break is kept to preserve line numbers. Must not
   * be modified.
   */
  byte[] code() {
    return code;
  }

  private static boolean hasShebang(byte[] source) {
    return source.length >= 2 && source[0] == '#' && source[1] == '!';
  }

  /**
   * Returns the index of the first newline, or -1. The search stops at a NUL byte, as it does in C.
   */
  private static int lineEnd(byte[] source) {
    for (int i = 0; i < source.length && source[i] != 0; i++) {
      if (source[i] == '\n') {
        return i;
      }
    }
    return -1;
  }

  private static List<String> words(byte[] source, int end, String errorMessage) {
    List<String> words =
        ConfigSyntax.split(new String(source, 0, end, StandardCharsets.ISO_8859_1));
    if (words == null || words.isEmpty()) {
      throw new CommandError(errorMessage);
    }
    return words;
  }

  /**
   * Truncates a token at the first NUL byte, as C does. The escape {@code "\\x00"} can produce one.
   */
  private static String text(String word) {
    int end = word.indexOf(0);
    return end < 0 ? word : word.substring(0, end);
  }

  /** Parses the shebang of an EVAL script. */
  static Shebang ofScript(byte[] source) {
    if (!hasShebang(source)) {
      return new Shebang(null, "", source);
    }
    int end = lineEnd(source);
    if (end < 0) {
      throw new CommandError("ERR Invalid script shebang");
    }
    List<String> words = words(source, end, "ERR Invalid engine in script shebang");
    String engine = text(words.get(0));
    if (!engine.equals("#!lua")) {
      throw new CommandError("ERR Unexpected engine in script shebang: " + engine);
    }
    Set<ScriptFlag> flags = EnumSet.noneOf(ScriptFlag.class);
    for (String word : words.subList(1, words.size())) {
      if (!word.startsWith("flags=")) {
        throw new CommandError("ERR Unknown lua shebang option: " + text(word));
      }
      String list = word.substring("flags=".length());
      for (String item : list.isEmpty() ? new String[0] : list.split(",", -1)) {
        String each = text(item);
        ScriptFlag flag = ScriptFlag.of(each);
        if (flag == null) {
          throw new CommandError("ERR Unexpected flag in script shebang: " + each);
        }
        flags.add(flag);
      }
    }
    return new Shebang(flags, "", Arrays.copyOfRange(source, end, source.length));
  }

  /** Parses the shebang of a FUNCTION LOAD library. */
  static Shebang ofLibrary(byte[] source) {
    if (!hasShebang(source)) {
      throw new CommandError("ERR Missing library metadata");
    }
    int end = lineEnd(source);
    if (end < 0) {
      throw new CommandError("ERR Invalid library metadata");
    }
    List<String> words = words(source, end, "ERR Invalid library metadata");
    String name = null;
    for (String word : words.subList(1, words.size())) {
      if (!word.toLowerCase(Locale.ROOT).startsWith("name=")) {
        throw new CommandError("ERR Invalid metadata value given: " + text(word));
      }
      if (name != null) {
        throw new CommandError(
            "ERR Invalid metadata value, name argument was given multiple times");
      }
      name = word.substring("name=".length());
    }
    if (name == null) {
      throw new CommandError("ERR Library name was not given");
    }
    requireName(name);
    String engine = text(words.get(0)).substring(2);
    if (!engine.equalsIgnoreCase("lua")) {
      throw new CommandError("ERR Engine '" + engine + "' not found");
    }
    return new Shebang(null, name, Arrays.copyOfRange(source, end, source.length));
  }

  /**
   * Validates a library or function name. As in Redis, the error message mentions only libraries.
   */
  static boolean isName(String name) {
    return !name.isEmpty()
        && name.chars()
            .allMatch(c ->
                c == '_'
                    || (c >= '0' && c <= '9')
                    || (c >= 'a' && c <= 'z')
                    || (c >= 'A' && c <= 'Z'));
  }

  static final String NAME_RULE =
      "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least"
          + " one character long";

  private static void requireName(String name) {
    if (!isName(name)) {
      throw new CommandError(NAME_RULE);
    }
  }
}
