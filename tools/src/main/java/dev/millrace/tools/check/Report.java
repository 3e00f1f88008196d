package dev.millrace.tools.check;

import dev.millrace.engine.protocol.Json;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The findings about one source, as one screen of text or as JSON. */
final class Report {
  private static final int COLUMNS = 110;
  private static final int ITEMS_SHOWN = 8;
  private static final int FINDINGS_SHOWN = 12;
  private static final String MORE = "and %d more (see --json)";

  enum Verdict {
    COMPATIBLE(0, "no obstacle found"),
    INCOMPLETE(3, "no obstacle found, but parts were not checked"),
    INCOMPATIBLE(4, "it uses something that Millrace lacks");

    final int exitCode;
    private final String text;

    Verdict(int exitCode, String text) {
      this.exitCode = exitCode;
      this.text = text;
    }
  }

  private record Finding(String topic, String text, List<String> items, int shownMax) {
    Finding(String topic, String text) {
      this(topic, text, List.of(), 0);
    }

    String line() {
      List<String> shown = new ArrayList<>(items.stream().limit(shownMax).toList());
      if (items.size() > shownMax) {
        shown.add(MORE.formatted(items.size() - shownMax));
      }
      return text + (shown.isEmpty() ? "" : ": " + String.join(", ", shown));
    }

    Finding of(String node) {
      return new Finding(topic, node + ": " + text, items, shownMax);
    }

    Object json() {
      return new TreeMap<>(Map.of("topic", topic, "text", text, "items", items));
    }
  }

  private final String source;
  private final Map<Section, List<Finding>> findings = new EnumMap<>(Section.class);
  private final Map<String, Object> figures = new LinkedHashMap<>();
  private final Set<Steps> steps = EnumSet.noneOf(Steps.class);
  private final List<Report> nodes = new ArrayList<>();
  private final Set<String> configAdvice = new HashSet<>();
  private String description = "";
  private List<String> next = List.of();
  private boolean hasGaps;

  Report(String source) {
    this.source = source;
  }

  /**
   * Merges the reports on the masters of a cluster. Sizes, and findings that not all of them share,
   * name their node. The figures are those of the first.
   */
  static Report ofCluster(String source, List<Report> nodes) {
    Report cluster = new Report(source);
    Report first = nodes.getFirst();
    cluster.nodes.addAll(nodes);
    cluster.description =
        nodes.stream()
            .collect(
                Collectors.groupingBy(
                    node -> node.description, TreeMap::new, Collectors.counting()))
            .entrySet()
            .stream()
            .map(each -> each.getKey() + " (" + each.getValue() + ")")
            .collect(Collectors.joining("; ", "a cluster of ", ""));
    cluster.figures.putAll(first.figures);
    nodes.stream()
        .filter(node -> !node.next.isEmpty())
        .findFirst()
        .ifPresent(node -> cluster.next = node.next);
    cluster.configAdvice.addAll(first.configAdvice);
    nodes.forEach(node -> cluster.steps.addAll(node.steps));
    for (Section section : Section.values()) {
      List<Finding> shared =
          first.findingsOf(section).stream()
              .filter(each ->
                  section != Section.SIZING
                      && nodes.stream().allMatch(node -> node.findingsOf(section).contains(each)))
              .toList();
      shared.forEach(each -> cluster.add(section, each));
      for (Report node : nodes) {
        node.findingsOf(section).stream()
            .filter(each -> !shared.contains(each))
            .forEach(each -> cluster.add(section, each.of(node.source)));
      }
    }
    return cluster;
  }

  void describe(String text) {
    description = text;
  }

  void add(Section section, String topic, String text) {
    add(section, new Finding(topic, text));
  }

  /** Adds a finding, unless it has no items. */
  void list(Section section, String topic, String text, Collection<String> items) {
    if (!items.isEmpty()) {
      add(section, new Finding(topic, text, List.copyOf(items), ITEMS_SHOWN));
    }
  }

  /** Like {@link #list}, for items of which the operator must see every one. */
  void listAll(Section section, String topic, String text, Collection<String> items) {
    if (!items.isEmpty()) {
      add(section, new Finding(topic, text, List.copyOf(items), items.size()));
    }
  }

  /** Like {@link #list}, for names with counts. */
  void count(Section section, String topic, String text, Map<String, Long> counts) {
    list(
        section,
        topic,
        text,
        counts.entrySet().stream()
            .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
            .map(each -> each.getKey() + " (" + each.getValue() + ")")
            .toList());
  }

  /** Marks the text of a finding as advice that a written configuration follows, and returns it. */
  String untilWritten(String text) {
    configAdvice.add(text);
    return text;
  }

  /** Removes the findings of one topic. */
  void remove(Section section, String topic) {
    findingsOf(section).removeIf(each -> each.topic.equals(topic));
  }

  /** Names what no source of this kind shows. That does not change the verdict. */
  void beyondFile(String text) {
    findingsOf(Section.NOT_CHECKED)
        .add(new Finding("server", text + ": run millrace check HOST:PORT"));
  }

  private void add(Section section, Finding finding) {
    hasGaps |= section == Section.NOT_CHECKED;
    findingsOf(section).add(finding);
  }

  private List<Finding> findingsOf(Section section) {
    return findings.computeIfAbsent(section, _ -> new ArrayList<>());
  }

  /** Adds a value for programs, which a finding states in words. */
  void figure(String name, Object value) {
    figures.put(name, value);
  }

  /** The largest value of a figure among the servers that have it. */
  OptionalLong largest(String figure) {
    return Stream.concat(Stream.of(this), nodes.stream())
        .filter(each -> each.figures.containsKey(figure))
        .mapToLong(each -> (Long) Objects.requireNonNull(each.figures.get(figure)))
        .max();
  }

  /** Names a section of the manual that fits the source. */
  void steps(Steps section) {
    steps.add(section);
  }

  /** Sets the arguments of the {@code millrace} command to run next. */
  void next(String... arguments) {
    next = List.of(arguments);
  }

  /** Drops the advice that this file follows, and makes the server that is started next use it. */
  void useConfig(String file) {
    findings.values().forEach(all -> all.removeIf(each -> configAdvice.contains(each.text)));
    if (!next.isEmpty() && next.getFirst().equals("server")) {
      next = Stream.concat(Stream.of("server", file), next.stream().skip(2)).toList();
    }
  }

  private String nextCommand() {
    return next.stream()
        .map(word -> word.matches("[-\\w./:]+") ? word : "'" + word.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" ", "millrace ", ""));
  }

  Verdict verdict() {
    if (!findingsOf(Section.UNSUPPORTED).isEmpty()) {
      return Verdict.INCOMPATIBLE;
    }
    return hasGaps ? Verdict.INCOMPLETE : Verdict.COMPATIBLE;
  }

  String json() {
    Map<String, Object> object = new LinkedHashMap<>();
    object.put("source", source);
    object.put("description", description);
    object.put("verdict", verdict().name().toLowerCase(Locale.ROOT));
    for (Section section : Section.values()) {
      object.put(
          section.name().toLowerCase(Locale.ROOT),
          findingsOf(section).stream().map(Finding::json).toList());
    }
    object.put("figures", figures);
    if (!nodes.isEmpty()) {
      object.put("nodes", nodes.stream().map(Report::summary).toList());
    }
    object.put("steps", steps.stream().map(each -> each.heading).toList());
    object.put("next", next.isEmpty() ? "" : nextCommand());
    return Json.of(object);
  }

  private Object summary() {
    return new TreeMap<>(Map.of("source", source, "description", description, "figures", figures));
  }

  void print(PrintWriter out) {
    out.println(printable(source + ": " + description));
    out.println();
    int shown = FINDINGS_SHOWN * Math.max(1, nodes.size());
    for (Section section : Section.values()) {
      List<Finding> all = findingsOf(section);
      if (!all.isEmpty()) {
        out.println(section.heading);
      }
      all.stream().limit(shown).forEach(each -> printRow(out, each.topic, each.line()));
      if (all.size() > shown) {
        printRow(out, "", MORE.formatted(all.size() - shown));
      }
    }
    out.printf("%nResult: %s.%n", verdict().text);
    // A source that is Millrace needs no migration.
    if (!next.isEmpty()) {
      printSteps(out);
    }
  }

  private void printSteps(PrintWriter out) {
    out.println(
        steps.stream()
            .map(each -> '"' + each.heading + '"')
            .collect(Collectors.joining(" and ", "Steps: ", " in " + Steps.PAGE)));
    out.println(
        (verdict() == Verdict.INCOMPATIBLE ? "Next, once that is resolved: " : "Next: ")
            + printable(nextCommand()));
  }

  private static void printRow(PrintWriter out, String topic, String text) {
    StringBuilder line = new StringBuilder("  %-11s".formatted(topic));
    int margin = line.length();
    for (String word : printable(text).split(" ", -1)) {
      if (line.length() > margin && line.length() + word.length() >= COLUMNS) {
        out.println(line);
        line = new StringBuilder(" ".repeat(margin));
      }
      line.append(' ').append(word);
    }
    out.println(line);
  }

  private static String printable(String text) {
    return text.replaceAll("\\p{C}", "?");
  }
}
