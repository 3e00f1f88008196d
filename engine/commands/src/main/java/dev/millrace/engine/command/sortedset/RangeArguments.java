package dev.millrace.engine.command.sortedset;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.value.sortedset.MemberPlace;

/**
 * A sorted set range by rank, score or lexicographic order. It is first parsed from the arguments,
 * then resolved against a sorted set to a range of ranks.
 *
 * <p>Owned by: executor thread.
 */
final class RangeArguments {
  private static final CommandError BAD_SCORE_RANGE =
      new CommandError("ERR min or max is not a float");
  private static final CommandError BAD_LEX_RANGE =
      new CommandError("ERR min or max not valid string range item");

  /** The kind of range. */
  enum By {
    RANK,
    SCORE,
    LEX
  }

  private final SortedSetKeys keys;
  private final MemberPlace start = new MemberPlace();
  private final MemberPlace end = new MemberPlace();
  private By by = By.RANK;
  private long firstRank;
  private long lastRank;
  private double lowest;
  private double highest;
  private boolean minExclusive;
  private boolean maxExclusive;

  /** The first rank of the resolved range, counted from the lowest score. */
  long from;

  /** The exclusive end rank; at most {@link #from} if the range is empty. */
  long to;

  RangeArguments(SortedSetKeys keys) {
    this.keys = keys;
  }

  /** Parses the lower and upper bounds. */
  void read(Call call, By rangeType, int min, int max) {
    by = rangeType;
    switch (rangeType) {
      case RANK -> {
        firstRank = call.longArgument(min);
        lastRank = call.longArgument(max);
      }
      case SCORE -> {
        minExclusive = isExclusive(call, min);
        lowest = score(call, min, minExclusive);
        maxExclusive = isExclusive(call, max);
        highest = score(call, max, maxExclusive);
      }
      case LEX -> {
        parseLexBound(call, min, start, true);
        parseLexBound(call, max, end, false);
      }
    }
  }

  private static boolean isExclusive(Call call, int argument) {
    return call.length(argument) > 0 && Memory.getByte(call.address(argument)) == '(';
  }

  private double score(Call call, int argument, boolean exclusive) {
    int skipped = exclusive ? 1 : 0;
    return keys.parseScoreBound(
        call.address(argument) + skipped, call.length(argument) - skipped, BAD_SCORE_RANGE);
  }

  private static void parseLexBound(Call call, int argument, MemberPlace place, boolean lower) {
    long address = call.address(argument);
    int length = call.length(argument);
    boolean alone = length == 1 || (length > 1 && Memory.getByte(address + 1) == 0);
    switch (length == 0 ? 0 : Memory.getByte(address)) {
      case '-' -> {
        requireAlone(alone);
        place.start();
      }
      case '+' -> {
        requireAlone(alone);
        place.end();
      }
      case '[' -> put(place, address + 1, length - 1, lower);
      case '(' -> put(place, address + 1, length - 1, !lower);
      default -> throw BAD_LEX_RANGE;
    }
  }

  private static void requireAlone(boolean alone) {
    if (!alone) {
      throw BAD_LEX_RANGE;
    }
  }

  private static void put(MemberPlace place, long address, int length, boolean before) {
    if (before) {
      place.before(address, length);
    } else {
      place.after(address, length);
    }
  }

  /**
   * Finds the range in a sorted set.
   *
   * @param reverse whether ranks count from the highest score
   */
  void apply(long entry, boolean reverse) {
    switch (by) {
      case RANK -> applyRanks(keys.type.size(entry), reverse);
      case SCORE -> {
        from = keys.type.countBelow(entry, lowest, minExclusive);
        to = keys.type.countBelow(entry, highest, !maxExclusive);
      }
      case LEX -> {
        from = keys.type.countBefore(entry, start, 0);
        to = end.isAtOrAfter(start) ? keys.type.countBefore(entry, end, from) : from;
      }
    }
  }

  private void applyRanks(long size, boolean reverse) {
    long first = firstRank < 0 ? Math.max(0, size + firstRank) : firstRank;
    long last = Math.min(lastRank < 0 ? size + lastRank : lastRank, size - 1);
    if (first > last || first >= size) {
      from = 0;
      to = 0;
    } else {
      from = reverse ? size - 1 - last : first;
      to = (reverse ? size - 1 - first : last) + 1;
    }
  }
}
