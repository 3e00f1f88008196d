package dev.millrace.engine.json;

import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.json.document.JsonType;
import dev.millrace.engine.json.path.JsonDialect;
import dev.millrace.engine.plugin.DatasetContext;
import dev.millrace.engine.plugin.Plugin;
import java.util.List;

/** The plugin that registers the JSON commands. */
public final class JsonPlugin implements Plugin {
  private List<CommandGroup> commands = List.of();

  @Override
  public void declare(Declarations directives) {
    directives.choice(JsonDialect.DIRECTIVE, JsonDialect.UNKNOWN);
  }

  @Override
  public void join(DatasetContext server) {
    commands = commandsOn(server);
  }

  @Override
  public List<CommandGroup> commands() {
    return commands;
  }

  @Override
  public List<CommandGroup> commandsOn(DatasetContext dataset) {
    JsonType type = dataset.types().module(JsonType.class);
    Workspace work = new Workspace(type);
    type.onClose(work::close);
    return List.of(new JsonCommands(work));
  }
}
