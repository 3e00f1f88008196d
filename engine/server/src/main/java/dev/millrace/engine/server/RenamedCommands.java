package dev.millrace.engine.server;

import dev.millrace.engine.acl.AbsentCommands;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Config;
import java.util.ArrayList;
import java.util.List;

/** Applies the {@code rename-command} directives. */
final class RenamedCommands {
  private RenamedCommands() {}

  /**
   * Renames the commands as configured.
   *
   * @return the line and the reason of each invalid rename
   */
  static List<String> rename(Config config, CommandTable commands) {
    List<String> errors = new ArrayList<>();
    for (List<String> line : config.renameLines()) {
      if (AbsentCommands.contains(line.get(1), commands)) {
        continue;
      }
      try {
        commands.typed().rename(line.get(1), line.get(2));
      } catch (IllegalArgumentException e) {
        errors.add(String.join(" ", line) + ": " + e.getMessage());
      }
    }
    return errors;
  }
}
