package dev.millrace.engine.process;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Directive;
import java.io.IOException;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Removes passwords from this process's command line, which every user of the machine can read. The
 * kernel shows the arguments from the process's own memory, and the JVM works with a copy of them.
 * The other arguments stay, because {@code jcmd} and operators find a process by them.
 *
 * <p>Threads: the main thread, once it has read its arguments.
 */
public final class ProcessList {
  private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");
  private static final String MASK = "*";

  /** Lines of a configuration that can hold a secret, and are not directives. */
  private static final Set<String> SECRET_LINES = Set.of("user", "sentinel", "rename-command");

  private static final Pattern OPTION = Pattern.compile("(?s)--\\s*([^\\s=]+)(?:[\\s=](.+))?\\s*");
  private static final Pattern URL_LOGIN = Pattern.compile("(?s)://.+@");
  private static final Pattern SECRET_PROPERTY =
      Pattern.compile("(?is)^(-D[^=]*(?:password|secret|token)[^=]*=).+");

  private ProcessList() {}

  /** Whether a server's option of this name can hold a secret. */
  public static boolean isSecret(Config config, String name) {
    Directive directive = config.find(name);
    return directive == null ? SECRET_LINES.contains(name) : directive.isSensitive();
  }

  /**
   * Masks the values of secret options, the logins in URLs, and secret system properties.
   *
   * @param isSecret is given an option's name in lower case, without the hyphens
   */
  public static void hideSecrets(Predicate<String> isSecret) {
    String shown;
    try {
      shown = Files.readString(COMMAND_LINE, StandardCharsets.ISO_8859_1);
    } catch (IOException noProcessList) {
      return;
    }
    String masked = String.join("\0", masked(List.of(shown.split("\0", -1)), isSecret));
    if (!masked.equals(shown) && !overwrite(bytes(shown), bytes(masked))) {
      LoggerFactory.getLogger(ProcessList.class)
          .error("Cannot remove the passwords from the process list: put them in a file");
    }
  }

  /** Returns the words without their secrets. No word becomes longer. */
  static List<String> masked(List<String> words, Predicate<String> isSecret) {
    List<String> masked = new ArrayList<>();
    boolean inSecret = false;
    boolean awaitsValue = false;
    for (String word : words) {
      // An option's first value may itself begin with two hyphens.
      boolean isValue = awaitsValue || (inSecret && !word.startsWith("--"));
      Matcher option = OPTION.matcher(word);
      boolean beginsSecret =
          option.matches() && isSecret.test(option.group(1).toLowerCase(Locale.ROOT));
      awaitsValue = beginsSecret && option.group(2) == null;
      inSecret = isValue || beginsSecret;
      if (isValue) {
        masked.add(word.isEmpty() ? word : MASK);
      } else if (beginsSecret && !awaitsValue) {
        masked.add(word.substring(0, option.start(2)) + MASK);
      } else {
        String withoutLogin = URL_LOGIN.matcher(word).replaceFirst("://" + MASK + "@");
        masked.add(SECRET_PROPERTY.matcher(withoutLogin).replaceFirst("$1" + MASK));
      }
    }
    return masked;
  }

  /** The C library points to the first argument, and the others follow it in memory. */
  @SuppressWarnings("restricted")
  private static boolean overwrite(byte[] shown, byte[] masked) {
    MemorySegment pointer =
        Linker.nativeLinker().defaultLookup().find("program_invocation_name").orElse(null);
    if (pointer == null) {
      return false;
    }
    MemorySegment arguments =
        pointer.reinterpret(Long.BYTES).get(ValueLayout.ADDRESS, 0).reinterpret(shown.length);
    if (arguments.mismatch(MemorySegment.ofArray(shown)) >= 0) {
      return false;
    }
    arguments.copyFrom(MemorySegment.ofArray(Arrays.copyOf(masked, shown.length)));
    return true;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }
}
