package dev.millrace.engine.command;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.nio.charset.StandardCharsets;

/**
 * Wraps the writes of a slot migration in MULTI/EXEC blocks that carry a {@link MigrationLabel}.
 * The writes are all in database 0. Each transaction gets its own block. Consecutive commands
 * outside a transaction share one block, so the label adds only a few bytes per batch.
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
   * Writes MULTI and the migration label before a command or transaction. A single command reuses a
   * block that is already open, but a transaction always starts a new one.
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
   * Writes EXEC if a transaction has ended. After a single command, the MULTI block stays open so
   * that the next command can share it.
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
