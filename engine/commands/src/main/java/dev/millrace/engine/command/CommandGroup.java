package dev.millrace.engine.command;

/** A group of related commands. */
public interface CommandGroup {
  /** Adds every command of the group to {@code table}. */
  void declare(CommandTable table);
}
