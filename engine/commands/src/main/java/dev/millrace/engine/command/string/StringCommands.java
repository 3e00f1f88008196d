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
   * Creates the commands.
   *
   * @param valueBytesMax supplies the current {@code proto-max-bulk-len}, which limits the size of
   *     strings and of the LCS table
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
