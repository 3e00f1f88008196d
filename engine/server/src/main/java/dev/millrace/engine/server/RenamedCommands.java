package dev.millrace.engine.server;

import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import java.io.IOException;
import java.util.List;

/** Applies the {@code rename-command} directives. */
final class RenamedCommands {
  private RenamedCommands() {}

  /**
   * Renames the commands as configured.
   *
   * @throws IOException if a rename is invalid; the message gives the line and the reason
   */
  static void rename(Config config, CommandTable commands) throws IOException {
    for (List<String> line : config.renameLines()) {
      try {
        commands.typed().rename(line.get(1), line.get(2));
      } catch (IllegalArgumentException e) {
        throw new IOException(String.join(" ", line) + ": " + e.getMessage(), e);
      }
    }
  }
}
