package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.NumberDirective;

/**
 * Bounds the samples that one query asks for (law L6) and the values that it returns (law L7). The
 * rest of a chunk that is decoded to reach them does not count: no query could avoid it.
 *
 * <p>Owned by: executor thread.
 */
final class QueryLimits {
  private final SeriesSettings settings;
  private long scansLeft;
  private long valuesLeft;

  QueryLimits(SeriesSettings settings) {
    this.settings = settings;
  }

  void begin() {
    scansLeft = settings.scanSamplesMax.value();
    valuesLeft = settings.replySamplesMax.value();
  }

  void scanned(long samples) {
    scansLeft -= samples;
    if (scansLeft < 0) {
      throw exceeded("reads", settings.scanSamplesMax);
    }
  }

  /**
   * Refuses the query now if it is certain to produce this many more rows, and they are too many.
   */
  void expect(long rows, int width) {
    if (rows > valuesLeft / width) {
      throw exceeded("returns", settings.replySamplesMax);
    }
  }

  void produced(long values) {
    expect(values, 1);
    valuesLeft -= values;
  }

  private static CommandError exceeded(String verb, NumberDirective limit) {
    return Arguments.error(
        "the query %s more than %d samples; narrow the range or the filter, add COUNT, or raise %s"
            .formatted(verb, limit.value(), limit.name()));
  }
}
