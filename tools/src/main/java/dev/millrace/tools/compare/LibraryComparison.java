package dev.millrace.tools.compare;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.engine.client.Reply;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.resp.Session;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the function libraries of two datasets, which no digest covers. Each master of a cluster
 * has its own, so two sides agree if they have the same versions of each library.
 *
 * @param one the first dataset's servers
 */
record LibraryComparison(List<Session> one, List<Session> other, KeyComparison.CatchUp catchUp) {
  /** A library that is being loaded may differ in one reading. */
  private static final int READINGS = 3;

  private static final String MISSING = "";

  /** A server does not list its libraries. */
  private static final class RefusedException extends IOException {
    RefusedException(String message) {
      super(message);
    }
  }

  /** Prints a line for each library that differs. */
  Verdict run(PrintWriter out) throws IOException, InterruptedException {
    try {
      List<String> found = differences();
      for (int reading = 1; reading < READINGS && !found.isEmpty(); reading++) {
        catchUp.run();
        found = differences();
      }
      found.forEach(out::println);
      return found.isEmpty() ? Verdict.EQUAL : Verdict.DIFFERENT;
    } catch (RefusedException e) {
      out.println("not compared: function libraries: " + e.getMessage());
      return Verdict.NOT_COMPARED;
    }
  }

  /** The end of the last line of a comparison whose libraries have this verdict. */
  static String summary(Verdict libraries) {
    return switch (libraries) {
      case DIFFERENT -> "; function libraries differ";
      case NOT_COMPARED -> "; function libraries not compared";
      default -> "";
    };
  }

  private List<String> differences() throws IOException {
    List<Map<String, String>> first = librariesOf(one);
    List<Map<String, String>> second = librariesOf(other);
    Set<String> names = new TreeSet<>();
    Stream.concat(first.stream(), second.stream()).forEach(node -> names.addAll(node.keySet()));
    List<String> lines = new ArrayList<>();
    for (String name : names) {
      Set<String> onFirst = versions(first, name);
      Set<String> onSecond = versions(second, name);
      if (!onFirst.equals(onSecond)) {
        String reason =
            onFirst.contains(MISSING) == onSecond.contains(MISSING)
                ? "in the code"
                : "missing on the " + (onFirst.contains(MISSING) ? "first" : "second");
        lines.add(
            "differs: function library '%s': %s"
                .formatted(KeyText.of(name.getBytes(ISO_8859_1)), reason));
      }
    }
    return lines;
  }

  private static Set<String> versions(List<Map<String, String>> nodes, String name) {
    return nodes.stream().map(node -> node.getOrDefault(name, MISSING)).collect(Collectors.toSet());
  }

  /** For each server, the code by the library's name. */
  private static List<Map<String, String>> librariesOf(List<Session> servers) throws IOException {
    List<Map<String, String>> all = new ArrayList<>();
    for (Session server : servers) {
      Reply reply = server.connection().request("FUNCTION", "LIST", "WITHCODE");
      if (reply instanceof Reply.Failure error && !server.server().isBeforeRedis7()) {
        throw new RefusedException(server.address() + " refused FUNCTION LIST: " + error.text());
      }
      Map<String, String> code = new HashMap<>();
      for (Answer library : new Answer(reply).items()) {
        code.put(library.field("library_name").text(), library.field("library_code").text());
      }
      all.add(code);
    }
    return all;
  }
}
