package dev.millrace.engine.command.string;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.memory.Scratch;
import java.util.function.LongSupplier;

/**
 * All commands on strings.
 *
 * <p>Owned by: executor thread.
 */
public final class StringCommands implements CommandGroup {
  private final LongSupplier valueBytesMax;
  private final Scratch scratch;
  private final ValueComparison comparison;

  /**
   * The commands under a limit asked for at each use.
   *
   * @param valueBytesMax the setting {@code proto-max-bulk-len}: how long a string may grow, and
   *     how large a table LCS may need
   */
  public StringCommands(LongSupplier valueBytesMax, Scratch scratch) {
    this.comparison = new ValueComparison(scratch);
    this.valueBytesMax = valueBytesMax;
    this.scratch = scratch;
  }

  @Override
  public void declare(CommandTable table) {
    table.addAll(
        new GetCommands(),
        new SetCommands(comparison),
        new MultiSetExCommand(),
        new ComparingCommands(comparison),
        new IncrementExCommand(),
        new CounterCommands(),
        new RangeCommands(valueBytesMax),
        new LcsCommand(valueBytesMax, scratch));
  }
}
