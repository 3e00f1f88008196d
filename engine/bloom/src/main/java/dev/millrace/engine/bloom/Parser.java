package dev.millrace.engine.bloom;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.RealParser;

/** Parses arguments as Redis does for its modules. Owned by: executor thread. */
final class Parser {
  private final RealParser reals = new RealParser();

  /** Parses a double, which may be infinite but is not NaN. */
  double real(Call call, int argument, CommandError otherwise) {
    int length = call.length(argument);
    reals.parse(call.address(argument), length);
    if (length == 0
        || reals.consumed() != length
        || Memory.getByte(call.address(argument)) <= ' '
        || reals.outOfRange()
        || Double.isNaN(reals.value())) {
      throw otherwise;
    }
    return reals.value();
  }

  static long integer(Call call, int argument, long min, long max, CommandError otherwise) {
    return within(call.longArgument(argument, otherwise), min, max, otherwise);
  }

  static long within(long value, long min, long max, CommandError otherwise) {
    if (value < min || value > max) {
      throw otherwise;
    }
    return value;
  }

  /** Returns the index of an argument that must exist. */
  static int present(Call call, int argument) {
    if (argument >= call.argc()) {
      throw Family.wrongArity(call);
    }
    return argument;
  }

  /** The index of a keyword among the arguments, beginning at {@code from}, or 0. */
  static int indexOf(Call call, int from, byte[] keyword) {
    for (int i = from; i < call.argc(); i++) {
      if (call.is(i, keyword)) {
        return i;
      }
    }
    return 0;
  }

  /** Whether an argument begins with a lower-case prefix, ignoring case. */
  static boolean startsWith(Call call, int argument, byte[] prefix) {
    return call.length(argument) >= prefix.length
        && Memory.equalIgnoreCase(call.address(argument), prefix.length, prefix);
  }
}
