package dev.millrace.tools.requests;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.part.ServerPart;
import dev.millrace.engine.part.ServerParts;
import java.util.List;
import java.util.ServiceLoader;
import java.util.stream.Stream;

/** A plugin that learns which commands its server declares. */
final class Declared implements ServerPart {
  private CommandTable table = new CommandTable();

  ServerParts withPlugins(Mode mode) {
    Stream<ServerPart> plugins =
        ServiceLoader.load(ServerPart.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(part -> part.appliesTo(mode));
    return new ServerParts(Stream.concat(plugins, Stream.of(this)).toList());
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
