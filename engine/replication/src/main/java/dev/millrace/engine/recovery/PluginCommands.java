package dev.millrace.engine.recovery;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.core.Dataset;

/** Supplies the commands of plugins, which are needed to replay an AOF. */
@FunctionalInterface
public interface PluginCommands {
  /** Returns the plugins' write commands, with handlers that operate on {@code dataset}. */
  CommandGroup commandsOn(Dataset dataset);
}
