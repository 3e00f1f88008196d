package dev.millrace.engine.bloom;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.part.ServerPart;
import dev.millrace.engine.part.SharedParts;
import java.util.List;

/** The plugin that registers the BF commands. */
public final class BloomPart implements ServerPart {
  private List<CommandGroup> commands = List.of();

  @Override
  public void join(SharedParts server) {
    commands = commandsOn(server);
  }

  @Override
  public List<CommandGroup> commands() {
    return commands;
  }

  @Override
  public List<CommandGroup> commandsOn(SharedParts dataset) {
    return List.of(new BloomCommands(dataset.types().module(BloomType.class), dataset.scratch()));
  }
}
