package dev.millrace.engine.recovery;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.core.Dataset;

/** The commands that plugins add and that an AOF can therefore hold. */
@FunctionalInterface
public interface PluginCommands {
  /** The plugins' write commands, bound to {@code dataset}. */
  CommandGroup commandsOn(Dataset dataset);
}
