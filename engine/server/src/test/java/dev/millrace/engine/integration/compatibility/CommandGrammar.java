package dev.millrace.engine.integration.compatibility;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * Generates random commands from the templates in {@code differential/commands.txt}, which also
 * documents their notation.
 *
 * <p>Owned by: the test's thread.
 */
final class CommandGrammar {
  private static final int REPEATED_MAX = 4;

  /**
   * Controls how rare very long commands are. A repeatable argument normally appears at most {@link
   * #REPEATED_MAX} times. In one of every MANY cases, the limit is {@link #MANY_MAX} instead.
   */
  private static final int MANY = 150;

  private static final int MANY_MAX = 200;

  /**
   * The weights of blocking commands are divided by this number. Those commands must be rare,
   * because each one blocks the test for 100 ms.
   */
  private static final int BLOCKING_ONE_IN = 100;

  /** How the replies of two servers are compared. */
  enum Comparison {
    SAME,
    ANY_ORDER,
    SHAPE,
    BUT_FOR_TIMES
  }

  /** A command template. */
  record Template(
      String name, Comparison comparison, boolean fragile, boolean blocking, Part root) {
    /** Generates a random command from this template. */
    List<Object> make(RandomArguments arguments) {
      List<Object> command = new ArrayList<>();
      root.append(command, arguments);
      return command;
    }
  }

  /** An element of a template. */
  private sealed interface Part {
    void append(List<Object> command, RandomArguments arguments);
  }

  private record Word(String text) implements Part {
    @Override
    public void append(List<Object> command, RandomArguments arguments) {
      command.add(arguments.chance(10) ? text.toLowerCase(java.util.Locale.ROOT) : text);
    }
  }

  private record Argument(String kind) implements Part {
    @Override
    public void append(List<Object> command, RandomArguments arguments) {
      arguments.append(kind, command);
    }
  }

  private record Sequence(List<Part> parts) implements Part {
    @Override
    public void append(List<Object> command, RandomArguments arguments) {
      parts.forEach(part -> part.append(command, arguments));
    }
  }

  private record Choice(List<Part> alternatives, boolean optional) implements Part {
    @Override
    public void append(List<Object> command, RandomArguments arguments) {
      if (!optional || arguments.chance(2)) {
        alternatives.get(arguments.below(alternatives.size())).append(command, arguments);
      }
    }
  }

  private record Repeated(Part part) implements Part {
    @Override
    public void append(List<Object> command, RandomArguments arguments) {
      int times = arguments.chance(MANY) ? MANY_MAX : REPEATED_MAX;
      for (int i = arguments.below(times); i >= 0; i--) {
        part.append(command, arguments);
      }
    }
  }

  private final List<Template> all = new ArrayList<>();
  private final List<Template> scriptable = new ArrayList<>();

  /**
   * Loads the templates from {@code commands.txt}.
   *
   * @param isSupported tests whether the server supports the command with the given name
   */
  CommandGrammar(Predicate<String> isSupported) {
    this(lines(), isSupported);
  }

  /** Parses templates in the notation of {@code commands.txt}. */
  CommandGrammar(List<String> lines, Predicate<String> isSupported) {
    for (String line : lines) {
      if (!line.isBlank() && !line.startsWith("#")
          || line.length() > 1 && Character.isDigit(line.charAt(1))) {
        read(line, isSupported);
      }
    }
  }

  /** Picks a random template, using the weights in {@code commands.txt}. */
  Template any(RandomGenerator random) {
    while (true) {
      Template template = all.get(random.nextInt(all.size()));
      if (!template.blocking || random.nextInt(BLOCKING_ONE_IN) == 0) {
        return template;
      }
    }
  }

  /** Picks a template whose replies are compared exactly and which may run in a transaction. */
  Template scriptable(RandomGenerator random) {
    return scriptable.get(random.nextInt(scriptable.size()));
  }

  private void read(String line, Predicate<String> isSupported) {
    int space = line.indexOf(' ');
    boolean changesConnection = line.charAt(space - 1) == '!';
    boolean blocking = line.charAt(space - 1) == '?';
    boolean fragile = changesConnection || blocking;
    int weight = Integer.parseInt(line.substring(1, fragile ? space - 1 : space));
    Comparison comparison =
        switch (line.charAt(0)) {
          case '=' -> Comparison.SAME;
          case '~' -> Comparison.ANY_ORDER;
          case '#' -> Comparison.SHAPE;
          case 't' -> Comparison.BUT_FOR_TIMES;
          default -> throw new IllegalArgumentException(line);
        };
    Parser parser = new Parser(line.substring(space + 1));
    Part root = parser.sequence();
    if (!parser.atEnd()) {
      throw new IllegalArgumentException("not a form: " + line);
    }
    String[] words = line.substring(space + 1).split(" ");
    List<String> names = new ArrayList<>(List.of(words[0].replaceAll("[()]", "").split("\\|")));
    if (words[0].equals("COMMAND")) {
      names.add(words[2]);
    }
    names.remove("NOSUCH");
    long present = names.stream().filter(isSupported).count();
    if (present < names.size()) {
      return;
    }
    Template template = new Template(words[0], comparison, fragile, blocking, root);
    for (int i = 0; i < weight; i++) {
      all.add(template);
      if (comparison == Comparison.SAME && !changesConnection) {
        scriptable.add(template);
      }
    }
  }

  static List<String> lines() {
    try (InputStream file =
        CommandGrammar.class.getResourceAsStream("/differential/commands.txt")) {
      return new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.US_ASCII)
          .lines()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Parses one template. */
  private static final class Parser {
    private final String text;
    private int at;

    Parser(String text) {
      this.text = text;
    }

    boolean atEnd() {
      return at == text.length();
    }

    /** Parses elements up to the end of the text, a closing bracket or a '|'. */
    Part sequence() {
      List<Part> parts = new ArrayList<>();
      while (!atEnd() && "|])".indexOf(text.charAt(at)) < 0) {
        if (text.charAt(at) == ' ') {
          at++;
          continue;
        }
        Part part = part();
        if (!atEnd() && text.charAt(at) == '+') {
          at++;
          part = new Repeated(part);
        }
        parts.add(part);
      }
      return parts.size() == 1 ? parts.getFirst() : new Sequence(parts);
    }

    private Part part() {
      int start = at;
      switch (text.charAt(at)) {
        case '{' -> {
          at = text.indexOf('}', at) + 1;
          return new Argument(text.substring(start + 1, at - 1));
        }
        case '(', '[' -> {
          return choice();
        }
        default -> {
          while (!atEnd() && " |])+".indexOf(text.charAt(at)) < 0) {
            at++;
          }
          return new Word(text.substring(start, at));
        }
      }
    }

    private Part choice() {
      boolean optional = text.charAt(at) == '[';
      List<Part> alternatives = new ArrayList<>();
      do {
        at++;
        alternatives.add(sequence());
      } while (text.charAt(at) == '|');
      if (text.charAt(at++) != (optional ? ']' : ')')) {
        throw new IllegalArgumentException("unclosed in " + text);
      }
      return new Choice(alternatives, optional);
    }
  }
}
