package dev.millrace.engine.command;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.nio.charset.StandardCharsets;

/**
 * Labels the writes of a slot migration in the replication stream. It wraps the writes in
 * MULTI/EXEC blocks, and starts each block with a {@link MigrationLabel}. All writes go to database
 * 0.
 *
 * <p>Each transaction gets its own block. Consecutive standalone commands share a block, so they
 * need only one label of a few bytes.
 *
 * <p>Owned by: executor thread.
 */
final class LabeledUnits implements AutoCloseable {
  private static final int COMMAND_BYTES_MAX = 64;

  private final MigrationLabel label;
  private final Effects.Sink sink;
  private final Region command = new Region(COMMAND_BYTES_MAX);
  private boolean open;

  LabeledUnits(MigrationLabel label, Effects.Sink sink) {
    this.label = label;
    this.sink = sink;
  }

  /**
   * Called before each command or transaction of a slot migration. Opens a block by writing MULTI
   * and the migration label. A transaction always gets a new block, whereas consecutive standalone
   * commands share one.
   */
  void beginUnit(boolean isTransaction) {
    if (isTransaction) {
      endFrame();
    }
    if (!open) {
      String argument = label.argument(isTransaction);
      append("*1\r\n$5\r\nMULTI\r\n");
      append("*2\r\n$4\r\nPING\r\n$" + argument.length() + "\r\n" + argument + "\r\n");
      open = true;
    }
  }

  /**
   * Called after each command or transaction of a slot migration. After a transaction, this method
   * closes the MULTI block with EXEC. After a standalone command, it leaves the block open for the
   * next command.
   */
  void endUnit(boolean isTransaction) {
    if (isTransaction) {
      endFrame();
    }
  }

  private void endFrame() {
    if (open) {
      append("*1\r\n$4\r\nEXEC\r\n");
      open = false;
    }
  }

  private void append(String resp) {
    Memory.put(command.address(), resp.getBytes(StandardCharsets.US_ASCII), 0, resp.length());
    sink.append(0, command.address(), resp.length());
  }

  @Override
  public void close() {
    try (command) {
      endFrame();
    }
  }
}
