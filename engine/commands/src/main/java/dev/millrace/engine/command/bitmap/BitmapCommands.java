package dev.millrace.engine.command.bitmap;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.memory.Scratch;
import java.util.function.LongSupplier;

/**
 * The bitmap commands.
 *
 * <p>Owned by: executor thread.
 */
public final class BitmapCommands implements CommandGroup {
  private final LongSupplier valueBytesMax;
  private final Scratch scratch;

  /**
   * Creates the commands.
   *
   * @param valueBytesMax supplies the current maximum string size, {@code proto-max-bulk-len}
   * @param scratch buffer for BITOP results; the caller closes it
   */
  public BitmapCommands(LongSupplier valueBytesMax, Scratch scratch) {
    this.valueBytesMax = valueBytesMax;
    this.scratch = scratch;
  }

  @Override
  public void declare(CommandTable table) {
    BitArguments arguments = new BitArguments(valueBytesMax);
    table.addAll(
        new BitCommands(arguments),
        new BitRangeCommands(scratch),
        new BitOperationCommand(scratch),
        new BitFieldCommands(arguments, scratch));
  }
}
