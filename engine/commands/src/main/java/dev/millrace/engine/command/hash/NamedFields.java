package dev.millrace.engine.command.hash;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.memory.Decimal;
import java.nio.charset.StandardCharsets;

/** Parses the trailing {@code FIELDS numfields field...} clause of a command. Stateless. */
final class NamedFields {
  static final CommandError COUNT_NOT_POSITIVE =
      new CommandError("ERR Number of fields must be a positive integer");
  static final CommandError TWICE = new CommandError("ERR FIELDS keyword specified multiple times");
  static final CommandError ABSENT = new CommandError("ERR missing FIELDS argument");
  static final byte[] FIELDS = "fields".getBytes(StandardCharsets.US_ASCII);
  private static final CommandError MISSING =
      new CommandError("ERR Mandatory argument FIELDS is missing or not at the right position");
  private static final CommandError COUNT_DIFFERS =
      new CommandError("ERR The `numfields` parameter must match the number of arguments");

  private NamedFields() {}

  static Argument argument() {
    return Argument.block(
            "fields",
            Argument.of("numfields", "integer"),
            Argument.of("field", "string").multiple())
        .after("FIELDS");
  }

  /**
   * Validates the clause and returns the index of the first field.
   *
   * @param at expected index of FIELDS
   * @param noCount the error if numfields is not a positive integer
   * @throws CommandError with Redis's error for an invalid clause
   */
  static int first(Call call, int at, CommandError noCount) {
    // If the command comes from a master, accept any word in place of FIELDS. Valkey does not check
    // that keyword in HGETDEL and HPERSIST, and propagates whatever the client sent.
    boolean anyWord = at == 2 && call.client().isMasterOrInternal();
    if (at >= call.argc() || !(anyWord || call.is(at, FIELDS))) {
      throw MISSING;
    }
    if (at + 1 == call.argc()) {
      throw noCount;
    }
    long address = call.address(at + 1);
    int length = call.length(at + 1);
    long count = Decimal.isLong(address, length) ? Decimal.parse(address, length) : 0;
    if (count < 1) {
      throw noCount;
    }
    if (count != call.argc() - at - 2) {
      throw COUNT_DIFFERS;
    }
    return at + 2;
  }

  /** Replies with the same value for each field. */
  static void replyEach(Call call, int first, long value) {
    replyEach(call, first, call.argc(), value);
  }

  /** Replies with the same value for each field in arguments {@code [first, end)}. */
  static void replyEach(Call call, int first, int end, long value) {
    call.reply().array(end - first);
    for (int i = first; i < end; i++) {
      call.reply().integer(value);
    }
  }
}
