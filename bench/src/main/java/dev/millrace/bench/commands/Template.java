package dev.millrace.bench.commands;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A one-line pattern that generates many similar requests. The syntax is described at the top of
 * {@code workloads.txt}.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class Template {
  /** How many keys of each kind (strings, small hashes and so on) {@code dataset.txt} creates. */
  static final int KEYS = 10_000;

  private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");
  private static final Pattern RANGE = Pattern.compile("(\\d+)\\.\\.(\\d+)\\*(.+)");
  private static final Pattern FIELD = Pattern.compile("\\{([krvb])(\\d*)}");

  private final List<List<String>> commands;
  private final Map<String, String> named;
  private final SplittableRandom random = new SplittableRandom(1);

  /**
   * Parses a template line.
   *
   * @param named the value of each placeholder in the line
   */
  Template(String line, Map<String, String> named) {
    this.commands = Stream.of(line.split(" ;; ", -1)).map(Template::words).toList();
    this.named = named;
  }

  Template(String line) {
    this(line, Map.of());
  }

  private static List<String> words(String command) {
    return WORD.matcher(command)
        .results()
        .flatMap(word -> word.group(1) == null ? expand(word.group(2)) : Stream.of(word.group(1)))
        .toList();
  }

  private static Stream<String> expand(String word) {
    Matcher range = RANGE.matcher(word);
    if (!range.matches()) {
      return Stream.of(word);
    }
    return IntStream.rangeClosed(Integer.parseInt(range.group(1)), Integer.parseInt(range.group(2)))
        .mapToObj(number -> range.group(3).replace("#", Integer.toString(number)))
        .flatMap(words -> Stream.of(words.split(",", -1)));
  }

  /** Returns the names of the commands used, in the format of {@link Workload#commands}. */
  Set<String> commandNames() {
    return commands.stream()
        .flatMap(words ->
            Stream.of(words.getFirst(), words.stream().limit(2).collect(Collectors.joining("|"))))
        .map(name -> name.toLowerCase(Locale.ROOT))
        .collect(Collectors.toSet());
  }

  /** Generates {@code count} repetitions of the template, numbered from {@code first}. */
  Batch batch(int first, int count) {
    List<List<String>> all = new ArrayList<>();
    for (int number = first; number < first + count; number++) {
      // Stepping by a prime visits every key, in an order different from the order of creation.
      long key = number * 7919L;
      for (List<String> words : commands) {
        all.add(words.stream().map(word -> fill(word, key)).toList());
      }
    }
    return Batch.of(all);
  }

  private String fill(String word, long key) {
    String value = named.get(word);
    return value != null
        ? value
        : FIELD.matcher(word).replaceAll(field -> Matcher.quoteReplacement(fill(field, key)));
  }

  private String fill(MatchResult field, long key) {
    int size = field.group(2).isEmpty() ? KEYS : Integer.parseInt(field.group(2));
    return switch (field.group(1)) {
      case "k" -> Long.toString(key % size);
      case "r" -> Integer.toString(random.nextInt(size));
      case "v" -> text(size, 'a', 10);
      default -> text(size, 0, 256);
    };
  }

  private String text(int length, int lowest, int alphabetSize) {
    byte[] bytes = new byte[length];
    for (int i = 0; i < length; i++) {
      bytes[i] = (byte) (lowest + random.nextInt(alphabetSize));
    }
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
