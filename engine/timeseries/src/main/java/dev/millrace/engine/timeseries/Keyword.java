package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.Call;

/**
 * The keywords of the commands. As in Redis, they may come in any order, and the first occurrence
 * counts.
 */
@SuppressWarnings("ImmutableEnumChecker") // The array is never written.
enum Keyword {
  AGGREGATION,
  ALIGN,
  BUCKETTIMESTAMP,
  CHUNK_SIZE,
  COMPRESSED,
  COUNT,
  DEBUG,
  DUPLICATE_POLICY,
  EMPTY,
  ENCODING,
  END,
  FILTER,
  FILTER_BY_TS,
  FILTER_BY_VALUE,
  GROUPBY,
  IGNORE,
  LABELS,
  LATEST,
  MID,
  ON_DUPLICATE,
  REDUCE,
  RETENTION,
  SELECTED_LABELS,
  START,
  TIMESTAMP,
  UNCOMPRESSED,
  WITHLABELS;

  private final byte[] lowerCase = Arguments.lowerCase(name());

  boolean isAt(Call call, int argument) {
    return argument < call.argc() && call.is(argument, lowerCase);
  }

  /** The index of the first such argument from {@code first} on, or 0. */
  int find(Call call, int first) {
    for (int i = first; i < call.argc(); i++) {
      if (isAt(call, i)) {
        return i;
      }
    }
    return 0;
  }
}
