package dev.millrace.tools.requests;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.Plugins;
import java.util.List;
import java.util.ServiceLoader;
import java.util.stream.Stream;

/** A plugin that learns which commands its server declares. */
final class Declared implements Plugin {
  private CommandTable table = new CommandTable();

  Plugins withPlugins(Mode mode) {
    Stream<Plugin> plugins =
        ServiceLoader.load(Plugin.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(plugin -> plugin.appliesTo(mode));
    return new Plugins(Stream.concat(plugins, Stream.of(this)).toList());
  }

  @Override
  public List<CommandGroup> commands() {
    return List.of(declaring -> table = declaring);
  }

  List<Command> all() {
    return table.all().stream()
        .flatMap(
            command -> Stream.concat(Stream.of(command), command.subcommands().values().stream()))
        .toList();
  }
}
