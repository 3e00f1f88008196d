package dev.millrace.engine.command.blocking;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.string.LongDouble;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.Request;

/**
 * Parses blocking timeouts: fractional seconds (BLPOP and related commands) or integer milliseconds
 * (XREAD). With {@code redis-version 7.0}, a timeout too large to convert to milliseconds gets the
 * error "timeout is negative".
 */
public final class BlockTimeout {
  private static final CommandError NOT_A_FLOAT =
      new CommandError("ERR timeout is not a float or out of range");
  private static final CommandError NOT_AN_INTEGER =
      new CommandError("ERR timeout is not an integer or out of range");
  private static final CommandError NEGATIVE = new CommandError("ERR timeout is negative");
  private static final CommandError OUT_OF_RANGE = new CommandError("ERR timeout is out of range");
  private static final int MILLIS_PER_SECOND = 1000;
  private static final int WHOLE_DIGITS_MAX = 12;

  private BlockTimeout() {}

  /**
   * Converts a timeout in seconds to a deadline, rounding up to milliseconds.
   *
   * @return Unix milliseconds, or 0 for no timeout
   */
  public static long seconds(Call call, int argument) {
    Request request = call.request();
    long address = request.address(argument);
    int length = request.length(argument);
    if (length <= WHOLE_DIGITS_MAX && Decimal.isLong(address, length)) {
      // The usual case, without allocation.
      return until(call, Decimal.parse(address, length) * MILLIS_PER_SECOND);
    }
    LongDouble seconds =
        length >= LongDouble.TEXT_BYTES_MAX
            ? null
            : LongDouble.parse(Memory.bytes(address, length));
    if (seconds == null) {
      throw NOT_A_FLOAT;
    }
    long millis = seconds.times(MILLIS_PER_SECOND).ceiling();
    // ceiling() returns Long.MIN_VALUE if the result does not fit in a long.
    if (millis == Long.MIN_VALUE && Memory.getByte(address) != '-' && !call.repliesAsRedis70()) {
      throw OUT_OF_RANGE;
    }
    return until(call, millis);
  }

  /** Converts a timeout in milliseconds to a deadline, or 0 for no timeout. */
  public static long millis(Call call, int argument) {
    return until(call, call.longArgument(argument, NOT_AN_INTEGER));
  }

  private static long until(Call call, long millis) {
    if (millis < 0) {
      throw NEGATIVE;
    }
    if (millis == 0) {
      return 0;
    }
    long until = call.serverMillis() + millis;
    if (call.nowMillis() + millis < 0 && !call.repliesAsRedis70()) {
      throw OUT_OF_RANGE;
    }
    return until < 0 ? Long.MAX_VALUE : until;
  }
}
