package dev.millrace.engine.command;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.nio.charset.StandardCharsets;

/**
 * Wraps slot migration writes to database 0 in MULTI/EXEC blocks that carry a {@link
 * MigrationLabel}. Consecutive single commands share one block, so the label adds only a few bytes
 * per batch. Each transaction gets its own block.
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

  /** Opens a labelled MULTI block for the next command or transaction, if needed. */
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

  /** Closes the MULTI block after a transaction. After a single command, the block stays open. */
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
