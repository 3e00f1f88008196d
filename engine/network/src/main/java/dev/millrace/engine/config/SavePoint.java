package dev.millrace.engine.config;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@code save} rule: take a snapshot after the given number of seconds and changes.
 *
 * @param seconds at least 1
 * @param changes at least 0
 */
public record SavePoint(long seconds, long changes) {
  static final List<SavePoint> DEFAULT =
      List.of(new SavePoint(3600, 1), new SavePoint(300, 100), new SavePoint(60, 10000));

  /**
   * Parses and formats {@code save} rules. Multiple lines accumulate; an empty string clears all
   * rules.
   */
  static final class Format implements ValueDirective.Format<List<SavePoint>> {
    @Override
    public List<SavePoint> parse(
        List<String> arguments, @Nullable List<SavePoint> before, List<SavePoint> current)
        throws ConfigException {
      if (arguments.isEmpty() || (arguments.size() == 1 && arguments.get(0).isEmpty())) {
        return List.of();
      }
      List<SavePoint> points = new ArrayList<>();
      if (before != null) {
        points.addAll(before);
      }
      if (arguments.size() % 2 != 0) {
        throw new ConfigException("Invalid save parameters");
      }
      for (int i = 0; i < arguments.size(); i += 2) {
        long seconds = number(arguments.get(i));
        long changes = number(arguments.get(i + 1));
        if (seconds < 1 || changes < 0) {
          throw new ConfigException("Invalid save parameters");
        }
        points.add(new SavePoint(seconds, changes));
      }
      return List.copyOf(points);
    }

    private static long number(String text) throws ConfigException {
      try {
        return Long.parseLong(text);
      } catch (NumberFormatException notANumber) {
        throw new ConfigException("Invalid save parameters");
      }
    }

    @Override
    public String text(List<SavePoint> points) {
      List<String> words = new ArrayList<>();
      for (SavePoint point : points) {
        words.add(point.seconds + " " + point.changes);
      }
      return String.join(" ", words);
    }

    @Override
    public List<Directive.FileLine> lines(
        String name, List<SavePoint> points, List<SavePoint> initial) {
      if (points.isEmpty()) {
        return List.of(new Directive.FileLine(name + " \"\"", true));
      }
      // Write every rule, even the defaults, because any save line replaces the default rules.
      return points.stream()
          .map(point ->
              new Directive.FileLine(name + " " + point.seconds + " " + point.changes, true))
          .toList();
    }
  }
}
