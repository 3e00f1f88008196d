package dev.millrace.engine.timeseries;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealParser;
import dev.millrace.engine.timeseries.store.Aggregator;
import dev.millrace.engine.timeseries.store.DuplicatePolicy;
import dev.millrace.engine.timeseries.store.SeriesType;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;

/**
 * Parses the kinds of argument that several commands have.
 *
 * <p>Owned by: the thread that owns the keyspace.
 */
final class Arguments {
  static final CommandError BAD_AGGREGATION = error("Couldn't parse AGGREGATION");
  static final CommandError WRONG_TYPE =
      CommandError.ofData("ERR " + CommandError.WRONG_TYPE.reply());

  private static final CommandError NO_KEY = dataError("the key does not exist");
  private static final CommandError BAD_VALUE = error("invalid value");
  private static final CommandError BAD_FROM = error("wrong fromTimestamp");
  private static final CommandError BAD_TO = error("wrong toTimestamp");
  private static final byte[] NAN = lowerCase("nan");
  private static final List<DuplicatePolicy> POLICIES =
      List.copyOf(EnumSet.complementOf(EnumSet.of(DuplicatePolicy.UNSET)));
  private static final List<byte[]> POLICY_WORDS =
      POLICIES.stream().map(each -> lowerCase(each.name())).toList();
  private static final List<byte[]> AGGREGATOR_WORDS =
      Aggregator.ALL.stream().map(each -> lowerCase(each.word)).toList();

  private final RealParser reals = new RealParser();

  static byte[] lowerCase(String word) {
    return word.toLowerCase(Locale.ROOT).getBytes(StandardCharsets.US_ASCII);
  }

  static CommandError error(String text) {
    return new CommandError("ERR TSDB: " + text);
  }

  static CommandError dataError(String text) {
    return CommandError.ofData("ERR TSDB: " + text);
  }

  static CommandError wrongArity(Call call) {
    return new CommandError(
        "ERR wrong number of arguments for '" + call.command().name() + "' command");
  }

  /** The entry of a key argument, of any type, or 0. */
  static long entry(Call call, int key) {
    return call.command().isWrite()
        ? call.database().findForWrite(call.address(key), call.length(key), call.keyHash(key))
        : call.database().find(call.address(key), call.length(key), call.keyHash(key));
  }

  /** The entry of a key argument that must hold a series. */
  static long existing(Call call, int key, SeriesType type) {
    long entry = entry(call, key);
    if (entry == 0 || !type.isSeries(entry)) {
      throw entry == 0 ? NO_KEY : WRONG_TYPE;
    }
    return entry;
  }

  static boolean isSymbol(Call call, int argument, char symbol) {
    return call.length(argument) == 1 && Memory.getByte(call.address(argument)) == symbol;
  }

  /** The address of the first such byte in {@code [from, end)}, or {@code end}. */
  static long find(char symbol, long from, long end) {
    long at = from;
    while (at < end && Memory.getByte(at) != symbol) {
      at++;
    }
    return at;
  }

  static long integer(Call call, int argument, CommandError error) {
    if (argument >= call.argc()) {
      throw error;
    }
    return call.longArgument(argument, error);
  }

  static long time(Call call, int argument, CommandError error) {
    long time = integer(call, argument, error);
    if (time < 0) {
      throw error;
    }
    return time;
  }

  static long from(Call call, int argument) {
    return isSymbol(call, argument, '-') ? 0 : time(call, argument, BAD_FROM);
  }

  static long to(Call call, int argument) {
    return isSymbol(call, argument, '+') ? Long.MAX_VALUE : time(call, argument, BAD_TO);
  }

  static long duration(Call call, int argument) {
    long duration = integer(call, argument, BAD_AGGREGATION);
    if (duration <= 0) {
      throw error("bucketDuration must be greater than zero");
    }
    return duration;
  }

  static DuplicatePolicy policy(Call call, int argument) {
    if (argument >= call.argc()) {
      throw error("Couldn't parse DUPLICATE_POLICY");
    }
    for (int i = 0; i < POLICIES.size(); i++) {
      if (call.is(argument, POLICY_WORDS.get(i))) {
        return POLICIES.get(i);
      }
    }
    throw error("Unknown DUPLICATE_POLICY");
  }

  static byte[] wordOf(DuplicatePolicy policy) {
    return POLICY_WORDS.get(POLICIES.indexOf(policy));
  }

  static Aggregator aggregator(long address, int length, String problem) {
    for (int i = 0; i < AGGREGATOR_WORDS.size(); i++) {
      if (Memory.equalIgnoreCase(address, length, AGGREGATOR_WORDS.get(i))) {
        return Aggregator.ALL.get(i);
      }
    }
    throw error(problem);
  }

  /** A number as Redis parses a score: any form of {@code strtod}, except NaN. */
  double real(Call call, int argument, CommandError error) {
    if (argument >= call.argc()
        || call.length(argument) == 0
        || Memory.getByte(call.address(argument)) <= ' ') {
      throw error;
    }
    reals.parse(call.address(argument), call.length(argument));
    if (reals.consumed() != call.length(argument)
        || reals.outOfRange()
        || Double.isNaN(reals.value())) {
      throw error;
    }
    return reals.value();
  }

  /** The value of a sample: a finite number in JSON's syntax, or NaN. */
  double value(Call call, int argument) {
    long start = call.address(argument);
    int length = call.length(argument);
    long end = start + length;
    int sign = length == 0 ? 0 : Memory.getByte(start);
    long digits = sign == '-' || sign == '+' ? start + 1 : start;
    long point = afterDigits(digits, end);
    if (point == digits && Memory.equalIgnoreCase(digits, (int) (end - digits), NAN)) {
      return Double.NaN;
    }
    boolean isWellFormed =
        sign != '+'
            && point > digits
            && (point == digits + 1 || Memory.getByte(digits) != '0')
            && (point == end
                || (Memory.getByte(point) | ' ') == 'e'
                || (Memory.getByte(point) == '.' && afterDigits(point + 1, end) > point + 1));
    reals.parse(start, length);
    if (!isWellFormed || reals.consumed() != length || Double.isInfinite(reals.value())) {
      throw BAD_VALUE;
    }
    return reals.value();
  }

  private static long afterDigits(long from, long end) {
    long at = from;
    while (at < end && Memory.getByte(at) >= '0' && Memory.getByte(at) <= '9') {
      at++;
    }
    return at;
  }
}
