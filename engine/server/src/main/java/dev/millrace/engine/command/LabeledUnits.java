package dev.millrace.engine.command;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.nio.charset.StandardCharsets;

/**
 * Frames consecutive units of database 0 with a {@link MigrationLabel}. Single commands share one
 * frame, so that the label costs an import a few bytes per batch. A transaction gets its own.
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

  /** Opens a labelled frame for the unit's effects, if needed. */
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

  /** Closes the frame if the unit was a transaction. */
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
