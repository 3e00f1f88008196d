package dev.millrace.engine.cluster.state;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import java.util.stream.IntStream;

/** Parses the slot arguments of CLUSTER subcommands. */
public final class SlotArguments {
  private SlotArguments() {}

  /** Parses one slot. */
  public static int slot(Call call, int argument) {
    CommandError invalid = new CommandError("ERR Invalid or out of range slot");
    long slot = call.longArgument(argument, invalid);
    if (slot < 0 || slot >= SlotTable.SLOTS) {
      throw invalid;
    }
    return (int) slot;
  }

  /** Parses the remaining arguments as {@code first last} pairs, and returns all their slots. */
  public static int[] ranges(Call call, int from) {
    if (call.argc() == from || (call.argc() - from) % 2 != 0) {
      throw new CommandError(
          "ERR wrong number of arguments for '" + call.command().fullName() + "' command");
    }
    IntStream all = IntStream.empty();
    for (int i = from; i < call.argc(); i += 2) {
      int first = slot(call, i);
      int last = slot(call, i + 1);
      if (first > last) {
        throw new CommandError(
            "ERR start slot number " + first + " is greater than end slot number " + last);
      }
      all = IntStream.concat(all, IntStream.rangeClosed(first, last));
    }
    return all.toArray();
  }
}
