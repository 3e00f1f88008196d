package dev.millrace.engine.timeseries;

import static dev.millrace.engine.timeseries.Arguments.error;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.Direction;
import dev.millrace.engine.timeseries.store.Samples;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The arguments that select and aggregate the samples of a series.
 *
 * <p>Owned by: executor thread.
 */
final class RangeQuery {
  static final int AGGREGATORS_MAX = 16;

  private static final CommandError BAD_COUNT = error("Couldn't parse COUNT");
  private static final CommandError BAD_ALIGN = error("unknown ALIGN parameter");
  private static final CommandError BAD_MIN = error("Couldn't parse MIN");
  private static final CommandError BAD_MAX = error("Couldn't parse MAX");
  private static final int TIMES_MAX = 128;

  final List<Aggregator> aggregators = new ArrayList<>();
  Direction direction = Direction.FORWARD;
  long from;
  long to;
  long count;
  boolean wantsLatest;
  boolean wantsEmpty;

  /** Whether the rows go to a {@link Reduction} rather than into the reply. */
  boolean isGrouped;

  long duration;
  long alignment;

  /** What BUCKETTIMESTAMP adds to the start of a bucket. */
  long reportedOffset;

  private final Arguments arguments = new Arguments();
  private final long[] times = new long[TIMES_MAX];
  private int timeCount;
  private boolean filtersValues;
  private double min;
  private double max;

  /** Parses the arguments from {@code first} on, which is the start of the range. */
  void parse(Call call, int first, Direction order) {
    direction = order;
    isGrouped = false;
    from = Arguments.from(call, first);
    to = Arguments.to(call, first + 1);
    wantsLatest = Keyword.LATEST.find(call, first) != 0;
    parseCount(call, first);
    parseAggregation(call, first);
    parseAlignment(call, first);
    parseFilters(call, first);
  }

  private void parseCount(Call call, int first) {
    int at = Keyword.COUNT.find(call, first);
    while (at != 0
        && (Keyword.AGGREGATION.isAt(call, at - 1) || Keyword.REDUCE.isAt(call, at - 1))) {
      at = Keyword.COUNT.find(call, at + 1);
    }
    if (at + 1 == call.argc()) {
      throw error("COUNT argument is missing");
    }
    count = at == 0 ? Long.MAX_VALUE : Arguments.integer(call, at + 1, BAD_COUNT);
    if (count < 1) {
      throw error("Invalid COUNT value");
    }
  }

  private void parseAggregation(Call call, int first) {
    aggregators.clear();
    int at = Keyword.AGGREGATION.find(call, first);
    if (at == 0) {
      return;
    }
    duration = Arguments.duration(call, at + 2);
    long end = call.address(at + 1) + call.length(at + 1);
    for (long word = call.address(at + 1); word <= end; ) {
      int length = (int) (Arguments.find(',', word, end) - word);
      if (aggregators.size() == AGGREGATORS_MAX) {
        throw error("Too many aggregation types");
      }
      aggregators.add(
          Arguments.aggregator(
              word,
              length,
              length == 0 ? "Empty aggregation type in list" : "Unknown aggregation type"));
      word += length + 1;
    }
    int empty = Keyword.EMPTY.find(call, first);
    wantsEmpty = empty != 0;
    if (wantsEmpty && empty != at + 3 && empty != at + 5) {
      throw error("EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag");
    }
    int reported = Keyword.BUCKETTIMESTAMP.find(call, first);
    if (reported != 0 && reported != at + 3 && reported != at + 4) {
      throw error("BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag");
    }
    if (reported == 0 || isEither(call, reported + 1, '-', Keyword.START)) {
      reportedOffset = 0;
    } else if (isEither(call, reported + 1, '~', Keyword.MID)) {
      reportedOffset = duration / 2;
    } else if (isEither(call, reported + 1, '+', Keyword.END)) {
      reportedOffset = duration;
    } else {
      throw error("unknown BUCKETTIMESTAMP parameter");
    }
  }

  private static boolean isEither(Call call, int argument, char symbol, Keyword word) {
    if (argument == call.argc()) {
      throw Arguments.wrongArity(call);
    }
    return Arguments.isSymbol(call, argument, symbol) || word.isAt(call, argument);
  }

  private void parseAlignment(Call call, int first) {
    alignment = 0;
    // Redis takes a key named "align" for the keyword, and the tests of Jedis depend on that.
    int at = Keyword.ALIGN.find(call, aggregators.isEmpty() ? first : 1);
    if (at == 0) {
      return;
    }
    boolean toStart = isEither(call, at + 1, '-', Keyword.START);
    boolean toEnd = isEither(call, at + 1, '+', Keyword.END);
    alignment = toStart ? from : toEnd ? to : Arguments.time(call, at + 1, BAD_ALIGN);
    if (aggregators.isEmpty()) {
      throw error("ALIGN parameter can only be used with AGGREGATION");
    }
    if (toStart && Arguments.isSymbol(call, first, '-')) {
      throw error("start alignment can only be used with explicit start timestamp");
    }
    if (toEnd && Arguments.isSymbol(call, first + 1, '+')) {
      throw error("end alignment can only be used with explicit end timestamp");
    }
  }

  private void parseFilters(Call call, int first) {
    int at = Keyword.FILTER_BY_VALUE.find(call, first);
    filtersValues = at != 0;
    if (filtersValues) {
      if (at + 2 >= call.argc()) {
        throw error("FILTER_BY_VALUE one or more arguments are missing");
      }
      min = arguments.real(call, at + 1, BAD_MIN);
      max = arguments.real(call, at + 2, BAD_MAX);
    }
    at = Keyword.FILTER_BY_TS.find(call, first);
    timeCount = 0;
    for (int i = at + 1;
        at != 0
            && i < call.argc()
            && Decimal.isLong(call.address(i), call.length(i))
            && call.longArgument(i) >= 0;
        i++) {
      if (timeCount == TIMES_MAX) {
        throw error("FILTER_BY_TS takes at most " + TIMES_MAX + " timestamps");
      }
      times[timeCount++] = call.longArgument(i);
    }
    if (at != 0 && timeCount == 0) {
      throw error("FILTER_BY_TS one or more arguments are missing");
    }
    Arrays.sort(times, 0, timeCount);
  }

  boolean hasFilters() {
    return filtersValues || timeCount > 0;
  }

  /** Removes the samples that FILTER_BY_TS or FILTER_BY_VALUE exclude. */
  void filter(Samples samples) {
    if (!hasFilters()) {
      return;
    }
    int kept = 0;
    for (int i = 0; i < samples.size(); i++) {
      double value = samples.value(i);
      if ((!filtersValues || (value >= min && value <= max))
          && (timeCount == 0 || Arrays.binarySearch(times, 0, timeCount, samples.time(i)) >= 0)) {
        samples.set(kept++, samples.time(i), value);
      }
    }
    samples.size(kept);
  }
}
