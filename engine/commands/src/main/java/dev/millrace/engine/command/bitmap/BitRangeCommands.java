package dev.millrace.engine.command.bitmap;

import static dev.millrace.engine.command.CommandFlag.READONLY;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Scratch;
import java.nio.charset.StandardCharsets;

/**
 * Commands on a range of bits: BITCOUNT and BITPOS.
 *
 * <p>Owned by: executor thread.
 */
final class BitRangeCommands implements CommandGroup {
  private static final byte[] BYTE = "byte".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] BIT = "bit".getBytes(StandardCharsets.US_ASCII);
  private static final CommandError BAD_BIT =
      new CommandError("ERR The bit argument must be 1 or 0.");

  private final Scratch scratch;

  // The current command's inclusive bit range; empty if first > last.
  private long first;
  private long last;

  BitRangeCommands(Scratch scratch) {
    this.scratch = scratch;
  }

  @Override
  public void declare(CommandTable table) {
    Argument unit =
        Argument.oneOf("index_unit", Argument.token("byte", "BYTE"), Argument.token("bit", "BIT"))
            .since("7.0.0")
            .optional();
    table.add(
        Command.named("bitcount")
            .group("bitmap")
            .since("2.6.0")
            .arity(-2)
            .flags(READONLY)
            .categories("bitmap")
            .keys(1, 1, 1, "RO", "access")
            .summary("Counts the bits that are set in a string, or in a part of it.")
            .complexity("O(N) in the length of the part.")
            .arguments(
                Argument.key("key"),
                Argument.block(
                        "index",
                        Argument.of("start", "integer"),
                        Argument.of("end", "integer"),
                        unit)
                    .optional())
            .handledBy(this::count));
    table.add(
        Command.named("bitpos")
            .group("bitmap")
            .since("2.8.7")
            .arity(-3)
            .flags(READONLY)
            .categories("bitmap")
            .keys(1, 1, 1, "RO", "access")
            .summary("Finds the first bit of a string that is set, or clear.")
            .complexity("O(N) in the length of the part that is searched.")
            .arguments(
                Argument.key("key"),
                Argument.of("bit", "integer"),
                Argument.block(
                        "index",
                        Argument.of("start", "integer"),
                        Argument.block("end_index", Argument.of("end", "integer"), unit).optional())
                    .optional())
            .handledBy(this::position));
  }

  /**
   * Looks up the string. If the key is missing, returns 0 without checking the range arguments, as
   * Redis 7.0 does.
   *
   * <p>If the key has the wrong type and the range is invalid too, throws the range error, as Redis
   * 7.4 and later do. When emulating Redis 7.0, throws WRONGTYPE instead.
   *
   * @param start the index of the first range argument
   */
  private static long find(Call call, int start) {
    try {
      return BitString.find(call);
    } catch (CommandError wrongType) {
      if (!call.repliesAsRedis70()) {
        checkRange(call, start);
      }
      throw wrongType;
    }
  }

  private static void checkRange(Call call, int start) {
    if (call.argc() > start + 3) {
      throw CommandError.SYNTAX;
    }
    for (int i = start; i < Math.min(call.argc(), start + 2); i++) {
      long _ = call.longArgument(i);
    }
    boolean _ = call.argc() == start + 3 && isInBits(call, start + 2);
  }

  private void count(Call call) {
    long entry = find(call, 2);
    if (entry == 0) {
      call.reply().integer(0);
      return;
    }
    long length = BitString.length(entry);
    if (call.argc() == 2) {
      range(length * 8, 0, length * 8 - 1);
    } else if (call.argc() == 3 && call.acceptsLaterOptions()) {
      // Valkey allows the end index to be omitted.
      range(length, call.longArgument(2), -1, false);
    } else if (call.argc() == 4 || call.argc() == 5) {
      long start = call.longArgument(2);
      long end = call.longArgument(3);
      if (start < 0 && end < 0 && start > end) {
        call.reply().integer(0);
        return;
      }
      range(length, start, end, call.argc() == 5 && isInBits(call, 4));
    } else {
      throw CommandError.SYNTAX;
    }
    long address = BitString.address(entry, scratch.reserve(Decimal.MAX_LENGTH));
    call.reply().integer(first > last ? 0 : Bits.count(address, first, last));
  }

  private void position(Call call) {
    long bit = call.longArgument(2);
    if (bit != 0 && bit != 1) {
      throw BAD_BIT;
    }
    long entry = find(call, 3);
    if (entry == 0) {
      call.reply().integer(bit == 1 ? -1 : 0);
      return;
    }
    long length = BitString.length(entry);
    boolean endGiven = call.argc() >= 5;
    if (call.argc() == 3) {
      range(length * 8, 0, length * 8 - 1);
    } else if (call.argc() <= 6) {
      long start = call.longArgument(3);
      boolean inBits = call.argc() == 6 && isInBits(call, 5);
      range(length, start, endGiven ? call.longArgument(4) : length - 1, inBits);
    } else {
      throw CommandError.SYNTAX;
    }
    if (first > last) {
      call.reply().integer(-1);
      return;
    }
    long address = BitString.address(entry, scratch.reserve(Decimal.MAX_LENGTH));
    long found = Bits.find(address, first, last, (int) bit);
    // Without an explicit end, the string is treated as padded with infinitely many zeros.
    call.reply().integer(found == -1 && bit == 0 && !endGiven ? last + 1 : found);
  }

  private static boolean isInBits(Call call, int argument) {
    if (call.is(argument, BIT)) {
      return true;
    }
    if (call.is(argument, BYTE)) {
      return false;
    }
    throw CommandError.SYNTAX;
  }

  /**
   * Converts the command's start and end indexes to the bit positions {@link #first} and {@link
   * #last}. A negative index counts from the end of the string.
   */
  private void range(long length, long start, long end, boolean inBits) {
    if (inBits) {
      range(length * 8, start, end);
      return;
    }
    range(length, start, end);
    first *= 8;
    last = last * 8 + 7;
  }

  private void range(long total, long start, long end) {
    first = Math.max(0, start < 0 ? total + start : start);
    last = Math.min(total - 1, Math.max(0, end < 0 ? total + end : end));
    if (first > last) {
      first = 1;
      last = 0;
    }
  }
}
