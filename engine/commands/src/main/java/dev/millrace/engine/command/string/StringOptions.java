package dev.millrace.engine.command.string;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.string.ValueComparison.Condition;
import dev.millrace.engine.keyspace.Database;
import java.nio.charset.StandardCharsets;

/**
 * The parsed options of SET, MSETEX and GETEX: the condition, the expiry, and whether to return the
 * old value. One instance is reused for all calls.
 *
 * <p>Owned by: executor thread.
 */
final class StringOptions {
  /** The unit of an expiry argument, and whether it is relative or absolute. */
  enum Expiry {
    NONE(false, false),
    EX(true, true),
    PX(false, true),
    EXAT(true, false),
    PXAT(false, false);

    final boolean inSeconds;
    final boolean relative;

    Expiry(boolean inSeconds, boolean relative) {
      this.inSeconds = inSeconds;
      this.relative = relative;
    }
  }

  private enum Form {
    SET,
    MSETEX,
    GETEX
  }

  private static final byte[] NX = word("nx");
  private static final byte[] XX = word("xx");
  private static final byte[] GET = word("get");
  private static final byte[] KEEPTTL = word("keepttl");
  private static final byte[] PERSIST = word("persist");
  private static final byte[] EX = word("ex");
  private static final byte[] PX = word("px");
  private static final byte[] EXAT = word("exat");
  private static final byte[] PXAT = word("pxat");

  boolean onlyIfAbsent;
  boolean onlyIfPresent;
  boolean wantsOld;
  boolean keepsExpiry;
  boolean persists;
  Expiry expiry = Expiry.NONE;
  Condition comparison = Condition.NONE;
  int comparedArgument;
  private int expiryArgument;

  private static byte[] word(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Whether an argument is the GET keyword. */
  static boolean isGet(Call call, int argument) {
    return call.is(argument, GET);
  }

  /** Reads SET's options, which begin at argument 3. */
  void readSet(Call call) {
    read(call, 3, Form.SET);
  }

  /** Parses MSETEX's options, which follow the key/value pairs. */
  void readMultiSet(Call call, int from) {
    read(call, from, Form.MSETEX);
  }

  /** Describes the choice of EX, PX, EXAT, PXAT or {@code other} for COMMAND DOCS. */
  static Argument expiration(Argument other) {
    return Argument.oneOf(
            "expiration",
            Argument.of("seconds", "integer").after("EX"),
            Argument.of("milliseconds", "integer").after("PX"),
            Argument.of("unix-time-seconds", "unix-time").after("EXAT"),
            Argument.of("unix-time-milliseconds", "unix-time").after("PXAT"),
            other)
        .optional();
  }

  /** Reads GETEX's options, which begin at argument 2. */
  void readGetEx(Call call) {
    read(call, 2, Form.GETEX);
  }

  private void read(Call call, int from, Form form) {
    comparison = Condition.NONE;
    onlyIfAbsent = false;
    onlyIfPresent = false;
    wantsOld = false;
    keepsExpiry = false;
    persists = false;
    expiry = Expiry.NONE;
    expiryArgument = 0;
    for (int i = from; i < call.argc(); i++) {
      Expiry kind = kind(call, i);
      if (kind != Expiry.NONE) {
        // A client may repeat an expiry option, but not mix different ones. Replicated commands are
        // exempt, because a master converts only the last expiry option to PXAT. For example,
        // MSETEX with "EX 1 EX 2" arrives as "EX 1 PXAT ...".
        boolean compatible =
            expiry == Expiry.NONE || expiry == kind || call.client().isMasterOrInternal();
        if (!compatible || keepsExpiry || persists || i + 1 == call.argc()) {
          throw CommandError.SYNTAX;
        }
        expiry = kind;
        expiryArgument = ++i;
      } else if (!(form == Form.GETEX ? readGetExWord(call, i) : readSetWord(call, i, form))) {
        readComparison(call, i++, form);
      }
    }
  }

  private void readComparison(Call call, int i, Form form) {
    Condition named = ValueComparison.condition(call, i);
    boolean compatible =
        !onlyIfAbsent && !onlyIfPresent && (comparison == Condition.NONE || comparison == named);
    boolean known = named != Condition.NONE && form == Form.SET && call.acceptsLaterOptions();
    if (!compatible || !known || i + 1 == call.argc()) {
      throw CommandError.SYNTAX;
    }
    comparison = named;
    comparedArgument = i + 1;
  }

  private boolean readSetWord(Call call, int i, Form form) {
    if (!onlyIfPresent && call.is(i, NX)) {
      onlyIfAbsent = true;
    } else if (!onlyIfAbsent && call.is(i, XX)) {
      onlyIfPresent = true;
    } else if (form == Form.SET && call.is(i, GET)) {
      wantsOld = true;
    } else if (expiry == Expiry.NONE && call.is(i, KEEPTTL)) {
      keepsExpiry = true;
    } else {
      return false;
    }
    return true;
  }

  private boolean readGetExWord(Call call, int i) {
    if (expiry == Expiry.NONE && call.is(i, PERSIST)) {
      persists = true;
      return true;
    }
    return false;
  }

  /** The kind of expiry that an argument names, or NONE. */
  static Expiry kind(Call call, int i) {
    if (call.is(i, EX)) {
      return Expiry.EX;
    }
    if (call.is(i, PX)) {
      return Expiry.PX;
    }
    return call.is(i, PXAT) ? Expiry.PXAT : call.is(i, EXAT) ? Expiry.EXAT : Expiry.NONE;
  }

  /**
   * The expiry argument for {@link Database#setString}: an absolute time, NO_EXPIRY or KEEP_EXPIRY.
   */
  long expiryToStore(Call call) {
    if (expiry != Expiry.NONE) {
      return expireAtMillis(call);
    }
    return keepsExpiry ? Database.KEEP_EXPIRY : Database.NO_EXPIRY;
  }

  /** The expiry time in Unix milliseconds. Requires that {@link #expiry} is set. */
  long expireAtMillis(Call call) {
    assert expiry != Expiry.NONE;
    return expireAtMillis(call, expiryArgument, expiry);
  }

  /**
   * Parses an expiry argument as Unix milliseconds.
   *
   * @throws CommandError if it is not a positive integer or overflows 64 bits
   */
  static long expireAtMillis(Call call, int argument, Expiry expiry) {
    long value = call.longArgument(argument);
    if (value <= 0 || (expiry.inSeconds && value > Long.MAX_VALUE / 1000)) {
      throw invalidExpiry(call);
    }
    long millis = expiry.inSeconds ? value * 1000 : value;
    if (expiry.relative) {
      millis += call.writtenMillis();
    }
    if (millis <= 0) {
      throw invalidExpiry(call);
    }
    return millis;
  }

  private static CommandError invalidExpiry(Call call) {
    return new CommandError(
        "ERR invalid expire time in '" + call.command().fullName() + "' command");
  }
}
