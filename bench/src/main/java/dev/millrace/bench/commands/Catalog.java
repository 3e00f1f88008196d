package dev.millrace.bench.commands;

import dev.millrace.bench.applications.Application;
import dev.millrace.bench.applications.Driver;
import dev.millrace.bench.commands.Workload.Kind;
import dev.millrace.bench.commands.Workload.Step;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Reads the workloads and their dataset from the text resources in this package. */
final class Catalog {
  private static final int BATCHES = 32;
  private static final int LOAD_BATCH = 500;
  private static final Pattern NAMED = Pattern.compile("(?<= )[@<]\\S+");

  private Catalog() {}

  /** Separates what Millrace runs from the peers' baseline. */
  static final String BASELINE = " ~~ ";

  /** A file of workloads. */
  enum Inputs {
    MAIN("workloads.txt"),
    /** Other sizes and shapes, which nobody tunes to. */
    HELD_OUT("held-out.txt");

    private final String file;

    Inputs(String file) {
      this.file = file;
    }
  }

  /** All workloads but the tools. */
  static List<Workload> workloads(Inputs inputs) {
    List<Workload> all = new ArrayList<>();
    sections(inputs)
        .forEach((kind, lines) -> {
          if (kind != Kind.TOOL) {
            lines.forEach(line -> all.add(workload(kind, line)));
          }
        });
    if (inputs == Inputs.MAIN) {
      all.addAll(Shapes.all());
      all.add(bullMq());
      all.addAll(Services.all());
    }
    return all;
  }

  /** The tools' command lines, which are the same for all inputs. */
  static List<String> tools() {
    return lines("tools.txt");
  }

  /** The writes on whose files the tools run. */
  static Template writesForTools(Inputs inputs) {
    return new Template(Objects.requireNonNull(sections(inputs).get(Kind.TOOL)).getFirst());
  }

  private static Map<Kind, List<String>> sections(Inputs inputs) {
    Map<Kind, List<String>> sections = new EnumMap<>(Kind.class);
    Kind kind = Kind.DATA;
    for (String line : lines(inputs.file)) {
      if (line.startsWith("[")) {
        kind = Kind.valueOf(line.substring(1, line.length() - 1).toUpperCase(Locale.ROOT));
      } else {
        sections.computeIfAbsent(kind, _ -> new ArrayList<>()).add(line);
      }
    }
    return sections;
  }

  private static Workload workload(Kind kind, String line) {
    List<String> sides = List.of(line.split(BASELINE, -1));
    return new Workload(
        kind,
        kind == Kind.RESP3 || kind == Kind.TLS ? kind + ": " + line : line,
        new Template(sides.getFirst()).commandNames(),
        (clients, depth) ->
            pipeline(clients.isPeer() ? sides.getLast() : sides.getFirst(), clients, depth));
  }

  private static Workload bullMq() {
    Application bullMq = Application.BULLMQ;
    return new Workload(
        Kind.APPLICATION,
        "a job of " + bullMq.title(),
        Set.of(),
        (clients, _) -> {
          Driver driver = clients.resources().add(bullMq.start(System.err::println));
          return () -> driver.run(clients.port(), Duration.ZERO);
        });
  }

  /** Patterns of the commands that {@code unmeasured.txt} exempts from benchmarking. */
  static List<Pattern> unmeasured() {
    return lines("unmeasured.txt").stream()
        .filter(line -> line.startsWith(" "))
        .flatMap(line -> Stream.of(line.strip().split(" ", -1)))
        .map(name -> Pattern.compile(Pattern.quote(name).replace("*", "\\E.*\\Q")))
        .toList();
  }

  /** Adds the keys of {@code dataset.txt} and the functions of {@code library.lua} to a server. */
  static void loadDataset(int port) throws IOException {
    try (Wire wire = new Wire(port)) {
      for (String line : lines("dataset.txt")) {
        String[] parts = line.split(" ", 2);
        int times = Integer.parseInt(parts[0]);
        Template template = new Template(parts[1]);
        for (int first = 0; first < times; first += LOAD_BATCH) {
          wire.exchange(template.batch(first, Math.min(LOAD_BATCH, times - first)));
        }
      }
      wire.exchange(Batch.of(List.of(List.of("FUNCTION", "LOAD", "REPLACE", text("library.lua")))));
    }
  }

  private static Step pipeline(String line, Clients clients, int depth) throws IOException {
    Template template = new Template(line, resolveNames(line, clients.port()));
    List<Batch> batches =
        IntStream.range(0, BATCHES).mapToObj(i -> template.batch(i * depth, depth)).toList();
    return clients.connect().roundRobin(batches, depth);
  }

  /**
   * Resolves the placeholders in a workload line by querying the server. {@code @NAME} becomes the
   * SHA-1 of the script NAME, and {@code <NAME} becomes the DUMP payload of the key NAME.
   */
  private static Map<String, String> resolveNames(String line, int port) throws IOException {
    Map<String, String> named = new HashMap<>();
    for (String word : NAMED.matcher(line).results().map(MatchResult::group).toList()) {
      String name = word.substring(1);
      String command =
          word.startsWith("@")
              ? PlainClient.command("SCRIPT", "LOAD", script(name))
              : PlainClient.command("DUMP", name);
      try (PlainClient client = new PlainClient(port)) {
        named.put(word, client.pipeline(List.of(command)).getFirst());
      }
    }
    return named;
  }

  private static String script(String name) {
    return Stream.of(text("scripts.lua").split("-- @", -1))
        .filter(script -> script.startsWith(name + ":"))
        .map(script -> script.substring(script.indexOf('\n')))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("scripts.lua has no script " + name));
  }

  private static List<String> lines(String resource) {
    return text(resource).lines().filter(line -> !line.isBlank() && !line.startsWith("#")).toList();
  }

  private static String text(String resource) {
    try (InputStream in = Objects.requireNonNull(Catalog.class.getResourceAsStream(resource))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
