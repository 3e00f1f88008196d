package dev.millrace.engine.config;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.ConfigFileException.Problem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Loads a configuration file into a {@link Config}, followed by the command-line options as extra
 * lines. The format is that of redis.conf: one directive per line, tokenized by {@link
 * ConfigSyntax}; {@code #} starts a comment line; {@code include} inserts another file, or all
 * files that match a glob. Loading continues after an invalid line, so that all errors are reported
 * at once.
 *
 * <p>Owned by: the startup thread.
 */
public final class ConfigLoader {
  private static final int INCLUDE_DEPTH_MAX = 16;
  private static final int PROBLEMS_MAX = 100;

  /** U+00A0 as UTF-8 bytes. */
  private static final String NO_BREAK_SPACE = "\u00c2\u00a0";

  /** The source location of a line. */
  private record Location(String included, int number, String line) {}

  private final Map<LinesDirective, List<Location>> locations = new HashMap<>();
  private final Set<Problem> problems = new LinkedHashSet<>();
  private final Config config;
  private final String product;

  /**
   * Creates a loader.
   *
   * @param product name and version for error headings, such as {@code Millrace 0.1.0}
   */
  public ConfigLoader(Config config, String product) {
    this.config = config;
    this.product = product;
  }

  /**
   * Loads the file and options given on the command line. Reads {@code standardInput} only if
   * requested.
   */
  public void load(ServerArguments arguments, java.io.InputStream standardInput)
      throws ConfigFileException {
    StringBuilder content = new StringBuilder();
    String path = arguments.file();
    if (path != null) {
      Path absolute =
          config.persistence.directory().getFileSystem().getPath(path).toAbsolutePath().normalize();
      String text = read(absolute, path);
      content.append(text).append('\n');
      config.file(absolute, text);
    }
    if (arguments.readsStandardInput()) {
      try {
        content.append(WrittenText.of(standardInput.readAllBytes()));
      } catch (IOException unreadable) {
        throw new ConfigFileException(
            "Fatal error, can't read the standard input: " + unreadable.getMessage() + "\n");
      }
      content.append('\n');
    } else if (path == null) {
      content.append('\n');
    }
    content.append(arguments.options());
    load(content.toString());
  }

  /** Loads configuration text. */
  public void load(String content) throws ConfigFileException {
    problems.clear();
    config.all().forEach(directive -> directive.loading(true));
    try {
      load(content, "", 0);
    } finally {
      config.all().forEach(directive -> directive.loading(false));
    }
    for (Directive directive : config.all()) {
      if (directive instanceof LinesDirective lines) {
        end(lines);
      }
    }
    config.disableDatasetSettings();
    for (String refusal :
        Arrays.asList(config.disableReplicaofIfManaged(), config.busProtectionFault())) {
      if (refusal != null) {
        problems.add(new Problem(refusal));
      }
    }
    if (!problems.isEmpty()) {
      throw failure();
    }
  }

  private ConfigFileException failure() {
    return new ConfigFileException(product, List.copyOf(problems));
  }

  private void end(LinesDirective lines) {
    try {
      lines.end(config.persistence.directory());
    } catch (LineRefusedException refused) {
      Location location = locations.getOrDefault(lines, List.of()).get(refused.line());
      problems.add(
          new Problem(
              location.included,
              location.number,
              location.line,
              String.valueOf(refused.getMessage())));
    }
  }

  private void load(String content, String included, int depth) throws ConfigFileException {
    String[] lines = content.split("\n", -1);
    for (int i = 0; i < lines.length; i++) {
      String line = trim(lines[i]);
      if (line.isEmpty() || line.charAt(0) == '#') {
        continue;
      }
      try {
        if (line.indexOf(0) >= 0) {
          throw new ConfigException("This line contains a NUL byte: is this a text file?");
        }
        List<String> words = ConfigSyntax.split(line);
        if (words == null) {
          throw new ConfigException("Unbalanced quotes in configuration line");
        }
        if (!words.isEmpty()) {
          directive(words, depth);
          if (config.find(words.getFirst()) instanceof LinesDirective multiLine) {
            locations
                .computeIfAbsent(multiLine, _ -> new ArrayList<>())
                .add(new Location(included, i + 1, line));
          }
        }
      } catch (ConfigException refused) {
        problems.add(new Problem(included, i + 1, line, refused.text() + hint(line)));
        if (line.indexOf(0) >= 0 || depth == INCLUDE_DEPTH_MAX || problems.size() == PROBLEMS_MAX) {
          problems.add(new Problem("The rest of the configuration was not read"));
          throw failure();
        }
      }
    }
  }

  /**
   * Adds a hint for no-break spaces, which look like spaces and are often pasted from web pages.
   */
  private static String hint(String line) {
    return line.contains(NO_BREAK_SPACE)
        ? ". This line contains a no-break space, probably pasted from a web page: retype it"
        : "";
  }

  static String trim(String line) {
    int from = 0;
    int to = line.length();
    while (from < to && " \t\r\n".indexOf(line.charAt(from)) >= 0) {
      from++;
    }
    while (to > from && " \t\r\n".indexOf(line.charAt(to - 1)) >= 0) {
      to--;
    }
    return line.substring(from, to);
  }

  private void directive(List<String> words, int depth)
      throws ConfigException, ConfigFileException {
    String name = OtherVersions.translateName(words.get(0).toLowerCase(Locale.ROOT));
    List<String> arguments = words.subList(1, words.size());
    Directive directive = config.find(name);
    if (directive != null) {
      if (arguments.size() == 1) {
        arguments = List.of(translateValue(directive.name(), arguments.getFirst()));
      }
      boolean singleString = directive.takesManyArguments() && arguments.size() == 1;
      if (singleString && !arguments.get(0).isEmpty()) {
        arguments = Arrays.asList(arguments.get(0).split(" ", -1));
      }
      directive.set(arguments);
      directive.markExplicit();
      if (depth > 0) {
        directive.markInherited();
      }
      return;
    }
    switch (name) {
      case "include" -> {
        if (arguments.size() != 1) {
          throw badLine();
        }
        include(arguments.get(0), depth);
      }
      case "loadmodule" -> {
        if (arguments.isEmpty()) {
          throw badLine();
        }
        StockModule.load(config, arguments.getFirst(), arguments.subList(1, arguments.size()));
      }
      case "sentinel" -> throw new ConfigException("sentinel directive while not in sentinel mode");
      case "role" -> throw new ConfigException(OtherVersions.NO_ROLES);
      case "user" -> {
        if (words.size() < 2) {
          throw badLine();
        }
        config.addUserLine(words);
        if (depth > 0) {
          config.addIncludedUser(words.get(1));
        }
      }
      case "rename-command" -> {
        if (words.size() != 3) {
          throw badLine();
        }
        config.addRenameLine(words);
      }
      default -> {
        if (!OtherVersions.isKnown(name) || arguments.isEmpty()) {
          throw badLine();
        }
        if (OtherVersions.ignore(name, arguments)) {
          config.addIgnored(name);
        }
      }
    }
  }

  private String translateValue(String name, String value) {
    String translated = OtherVersions.translateValue(name, value);
    if (!translated.equals(value)) {
      config.addNotice(name + " " + value + " is treated as " + translated);
    }
    return translated;
  }

  private static ConfigException badLine() {
    return new ConfigException("Bad directive or wrong number of arguments");
  }

  private void include(String pattern, int depth) throws ConfigFileException, ConfigException {
    if (depth >= INCLUDE_DEPTH_MAX) {
      throw new ConfigException("Too many nested includes");
    }
    String path = new String(pattern.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    List<Path> files;
    try {
      files = IncludePattern.files(path);
    } catch (IOException unreadable) {
      throw new ConfigException("Can't list '" + pattern + "': " + FileErrors.of(unreadable));
    }
    for (Path file : files) {
      String content;
      try {
        content = read(file.toAbsolutePath(), file.toString());
      } catch (ConfigFileException unreadable) {
        throw new ConfigException(unreadable.text().strip());
      }
      load(content, " " + file, depth + 1);
    }
  }

  private static String read(Path file, String displayName) throws ConfigFileException {
    try {
      return WrittenText.read(file);
    } catch (IOException unreadable) {
      throw new ConfigFileException(
          "Fatal error, can't open config file '"
              + displayName
              + "': "
              + FileErrors.cause(unreadable)
              + "\n");
    }
  }
}
