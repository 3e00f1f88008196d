package dev.millrace.engine.command.hash;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Decimal;
import java.util.Locale;

/**
 * Parses the options of HGETEX and HSETEX, which may come before or after the FIELDS list.
 *
 * <p>Owned by: executor thread.
 */
final class FieldOptions {
  /** No expiry option was given. */
  static final long NOT_GIVEN = -1;

  /** KEEPTTL (for HSETEX) or PERSIST (for HGETEX) was given. */
  static final long KEEP_OR_PERSIST = -2;

  private static final CommandError NO_TIME = new CommandError("ERR missing expire time");
  private static final CommandError NO_COUNT = new CommandError("ERR invalid number of fields");
  private static final CommandError COUNT_DIFFERS =
      new CommandError("ERR wrong number of arguments");
  private static final CommandError TWO_CONDITIONS =
      new CommandError("ERR Only one of FXX or FNX arguments can be specified");

  private final String ttlKeyword;
  private final boolean conditions;
  private final int argsPerField;
  private final CommandError twoExpiries;

  /** The field condition: {@code fnx}, {@code fxx} or empty. */
  String condition = "";

  /** The expiry time in Unix milliseconds, {@link #NOT_GIVEN} or {@link #KEEP_OR_PERSIST}. */
  long expiry;

  /** Index of the first field. */
  int first;

  /** Index after the last field or value. */
  int end;

  /**
   * HSETEX's NX or XX option (from Valkey), which tests whether the key exists. The value is {@code
   * nx}, {@code xx} or empty.
   */
  String keyCondition = "";

  private FieldOptions(String ttlKeyword, boolean conditions, int argsPerField) {
    this.ttlKeyword = ttlKeyword.toLowerCase(Locale.ROOT);
    this.conditions = conditions;
    this.argsPerField = argsPerField;
    twoExpiries =
        new CommandError(
            "ERR Only one of EX, PX, EXAT, PXAT or " + ttlKeyword + " arguments can be specified");
  }

  static FieldOptions ofReading() {
    return new FieldOptions("PERSIST", false, 1);
  }

  static FieldOptions ofWriting() {
    return new FieldOptions("KEEPTTL", true, 2);
  }

  void parse(Call call) {
    condition = "";
    keyCondition = "";
    expiry = NOT_GIVEN;
    first = 0;
    for (int i = 2; i < call.argc(); i++) {
      if (call.client().isMasterOrInternal()) {
        i = lastExpiry(call, i);
      }
      String option = call.keyword(i);
      switch (option) {
        case "fields" -> i = fields(call, i + 1) - 1;
        case "ex" -> expiry = expiryMillis(call, ++i, 1000, true);
        case "px" -> expiry = expiryMillis(call, ++i, 1, true);
        case "exat" -> expiry = expiryMillis(call, ++i, 1000, false);
        case "pxat" -> expiry = expiryMillis(call, ++i, 1, false);
        default -> parseFlag(call, i, option);
      }
    }
    if (first == 0) {
      throw call.acceptsLaterOptions() ? NamedFields.ABSENT : COUNT_DIFFERS;
    }
  }

  /**
   * Skips to the last expiry option before FIELDS, such as PX in {@code EX 1 PX 5}. A Valkey master
   * propagates all these options but applies only the last, so the earlier ones may be invalid.
   *
   * @return the index of the last expiry option, or {@code at} if that argument is not an expiry
   *     option
   */
  private int lastExpiry(Call call, int at) {
    int last = at;
    if (isExpiry(call.keyword(at))) {
      for (int i = at + 1; i < call.argc() && !call.is(i, NamedFields.FIELDS); i++) {
        last = isExpiry(call.keyword(i)) ? i : last;
      }
    }
    return last;
  }

  private boolean isExpiry(String option) {
    return switch (option) {
      case "ex", "px", "exat", "pxat" -> true;
      default -> option.equals(ttlKeyword);
    };
  }

  private void parseFlag(Call call, int at, String option) {
    if (option.equals(ttlKeyword)) {
      requireNoExpiryYet();
      expiry = KEEP_OR_PERSIST;
    } else if (conditions && (option.equals("fnx") || option.equals("fxx"))) {
      if (!condition.isEmpty() && !isRepeatedByMaster(call, condition, option)) {
        throw TWO_CONDITIONS;
      }
      condition = option;
    } else if (conditions
        && call.acceptsLaterOptions()
        && (option.equals("nx") || option.equals("xx"))) {
      if (!keyCondition.isEmpty() && !isRepeatedByMaster(call, keyCondition, option)) {
        throw CommandError.SYNTAX;
      }
      keyCondition = option;
    } else {
      throw new CommandError("ERR unknown argument: " + call.text(at));
    }
  }

  private static boolean isRepeatedByMaster(Call call, String earlier, String option) {
    return earlier.equals(option) && call.client().isMasterOrInternal();
  }

  private long expiryMillis(Call call, int at, int unit, boolean relative) {
    requireNoExpiryYet();
    if (at >= call.argc()) {
      throw NO_TIME;
    }
    return FieldExpiryCommands.expiryMillis(call, at, unit, relative);
  }

  private void requireNoExpiryYet() {
    if (expiry != NOT_GIVEN) {
      throw twoExpiries;
    }
  }

  /** Parses numfields at the given index; returns the index after the fields. */
  private int fields(Call call, int at) {
    if (first != 0) {
      throw NamedFields.TWICE;
    }
    if (at == call.argc()) {
      throw new CommandError(
          "ERR wrong number of arguments for '" + call.command().name() + "' command");
    }
    long count = 0;
    if (Decimal.isLong(call.address(at), call.length(at))) {
      count = Decimal.parse(call.address(at), call.length(at));
    }
    if (count < 1 || count > Integer.MAX_VALUE) {
      throw NO_COUNT;
    }
    long rest = call.argc() - at - 1 - count * argsPerField;
    if (rest < 0 || (rest > 0 && !call.acceptsLaterOptions())) {
      throw COUNT_DIFFERS;
    }
    first = at + 1;
    end = call.argc() - (int) rest;
    return end;
  }
}
