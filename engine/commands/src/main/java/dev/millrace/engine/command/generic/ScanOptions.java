package dev.millrace.engine.command.generic;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.glob.GlobPattern;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Element;
import java.nio.charset.StandardCharsets;

/**
 * The cursor and options of SCAN, HSCAN, SSCAN and ZSCAN. Call {@link #cursor} first, then look up
 * the key if there is one, then call {@link #read}.
 *
 * <p>Owned by: executor thread.
 */
public final class ScanOptions {
  private static final byte[] MATCH = "match".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] COUNT = "count".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] TYPE = "type".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] NOVALUES = "novalues".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] NOSCORES = "noscores".getBytes(StandardCharsets.US_ASCII);
  private static final CommandError NOT_A_HASH =
      new CommandError("ERR NOVALUES option can only be used in HSCAN");
  private static final CommandError INVALID_CURSOR = new CommandError("ERR invalid cursor");

  private static final long COUNT_DEFAULT = 10;

  /** Maximum scan steps per requested element, which bounds the work on a sparse table. */
  private static final long STEPS_PER_ELEMENT = 10;

  private long count;
  private boolean everything;
  private long pattern;
  private int patternLength;
  private int typeArgument;
  private boolean namesOnly;

  /**
   * Parses a cursor like strtoul: a sign is accepted, and an empty string is zero.
   *
   * @throws CommandError "ERR invalid cursor"
   */
  public static long cursor(Call call, int argument) {
    long address = call.address(argument);
    int length = call.length(argument);
    int at = 0;
    boolean negative = false;
    if (length > 0) {
      byte first = Memory.getByte(address);
      negative = first == '-';
      at = negative || first == '+' ? 1 : 0;
    }
    if (at == length && length > 0) {
      throw INVALID_CURSOR;
    }
    long value = 0;
    for (; at < length; at++) {
      int digit = Memory.getByte(address + at) - '0';
      boolean overflows =
          Long.compareUnsigned(value, Long.divideUnsigned(-1L - Math.max(0, digit), 10)) > 0;
      if (digit < 0 || digit > 9 || overflows) {
        throw INVALID_CURSOR;
      }
      value = value * 10 + digit;
    }
    return negative ? -value : value;
  }

  /**
   * Parses the options starting at argument {@code from}.
   *
   * @param withType whether TYPE is allowed
   * @throws CommandError with Redis's error for invalid options
   */
  void read(Call call, int from, boolean withType) {
    count = COUNT_DEFAULT;
    everything = true;
    typeArgument = 0;
    namesOnly = false;
    for (int i = from; i < call.argc(); i += 2) {
      boolean hasValue = i + 1 < call.argc();
      if (hasValue && call.is(i, COUNT)) {
        count = call.longArgument(i + 1);
        if (count < 1) {
          throw CommandError.SYNTAX;
        }
      } else if (hasValue && call.is(i, MATCH)) {
        pattern = call.address(i + 1);
        patternLength = call.length(i + 1);
        everything = GlobPattern.matchesAll(pattern, patternLength);
      } else if (hasValue && withType && call.is(i, TYPE)) {
        typeArgument = i + 1;
      } else if (call.acceptsLaterOptions() && asksForNamesOnly(call, i)) {
        namesOnly = true;
        i--;
      } else {
        throw CommandError.SYNTAX;
      }
    }
  }

  /** Whether the argument is HSCAN's NOVALUES option or ZSCAN's NOSCORES option (Valkey). */
  private static boolean asksForNamesOnly(Call call, int argument) {
    String command = call.command().name();
    if (!call.is(argument, NOVALUES)) {
      return call.is(argument, NOSCORES) && command.equals("zscan");
    }
    if (!command.equals("hscan")) {
      throw NOT_A_HASH;
    }
    return true;
  }

  /** Whether values or scores are left out. */
  boolean namesOnly() {
    return namesOnly;
  }

  /** The COUNT option, at least 1. */
  long count() {
    return count;
  }

  /** The maximum number of scan steps, regardless of how many elements they yield. */
  long steps() {
    return count > Long.MAX_VALUE / STEPS_PER_ELEMENT ? Long.MAX_VALUE : count * STEPS_PER_ELEMENT;
  }

  /** Index of the TYPE option's value, or 0. */
  int typeArgument() {
    return typeArgument;
  }

  /** Whether the bytes match the MATCH pattern. */
  boolean matches(long address, int length) {
    return everything || GlobPattern.matches(pattern, patternLength, address, length);
  }

  /** Whether the element matches the MATCH pattern. */
  boolean matches(Element element) {
    if (everything || !element.isInteger()) {
      return everything || matches(element.address(), element.length());
    }
    return GlobPattern.matches(pattern, patternLength, Decimal.bytes(element.integer()));
  }
}
