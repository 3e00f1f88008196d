package dev.millrace.engine.json;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.json.document.JsonType;
import dev.millrace.engine.json.path.JsonDialect;
import dev.millrace.engine.part.ServerPart;
import dev.millrace.engine.part.SharedParts;
import java.util.List;

/** The plugin that registers the JSON commands. */
public final class JsonPart implements ServerPart {
  private List<CommandGroup> commands = List.of();

  @Override
  public void declare(Declarations directives) {
    directives.choice(JsonDialect.DIRECTIVE, JsonDialect.UNKNOWN);
  }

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
    JsonType type = dataset.types().module(JsonType.class);
    Workspace work = new Workspace(type);
    type.onClose(work::close);
    return List.of(new JsonCommands(work));
  }
}
