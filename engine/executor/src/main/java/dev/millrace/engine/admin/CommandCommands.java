package dev.millrace.engine.admin;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.glob.GlobPattern;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * COMMAND: returns command metadata in Redis's reply formats.
 *
 * <p>Owned by: executor thread.
 */
public final class CommandCommands implements CommandGroup {
  private static final CommandError INVALID_COMMAND =
      new CommandError("ERR Invalid command specified");
  private static final CommandError NO_KEYS =
      new CommandError("ERR The command has no key arguments");
  private static final CommandError BAD_COUNT =
      new CommandError("ERR Invalid number of arguments specified for command");

  private final CommandTable table;

  /**
   * Cache key for the reply about one command, or about all commands if {@code command} is null.
   */
  private record Details(int protocol, @Nullable Command command) {}

  /**
   * Cache of encoded COMMAND replies. The replies never change, and client libraries request them
   * when connecting.
   */
  private final Map<Details, byte[]> encoded = new HashMap<>();

  public CommandCommands(CommandTable table) {
    this.table = table;
  }

  @Override
  public void declare(CommandTable into) {
    into.add(
        CommandDeclarations.command()
            .handledBy(this::all)
            .subcommand(CommandDeclarations.commandGetkeys().handledBy(call -> keys(call, false)))
            .subcommand(
                CommandDeclarations.commandGetkeysandflags().handledBy(call -> keys(call, true)))
            .subcommand(CommandDeclarations.commandList().handledBy(this::list))
            .subcommand(CommandDeclarations.commandDocs().handledBy(this::docs))
            .subcommand(CommandDeclarations.commandInfo().handledBy(this::info))
            .subcommand(
                CommandDeclarations.commandHelp()
                    .handledBy(
                        HelpText.of(
                            "COMMAND",
                            "(no subcommand)",
                            "    Returns the details of every command.",
                            "COUNT",
                            "    The number of commands.",
                            "DOCS [<command> ...]",
                            "    Returns the documentation of commands.",
                            "GETKEYS <command line>",
                            "    The keys of a command line.",
                            "GETKEYSANDFLAGS <command line>",
                            "    The keys of a command line and their access flags.",
                            "INFO [<command> ...]",
                            "    Returns the details of commands.",
                            "LIST [FILTERBY (MODULE <name>|ACLCAT <category>|PATTERN <glob>)]",
                            "    The names of commands.")))
            .subcommand(
                CommandDeclarations.commandCount()
                    .handledBy(call -> call.reply().integer(table.shown().size()))));
  }

  private void all(Call call) {
    details(call.reply(), null, out -> CommandReplies.details(out, table.shown()));
  }

  private void details(ReplyWriter reply, @Nullable Command command, Consumer<ReplyWriter> writer) {
    reply.raw(
        encoded.computeIfAbsent(new Details(reply.protocol(), command), _ -> reply.encode(writer)));
  }

  private void info(Call call) {
    if (call.argc() == 2) {
      all(call);
      return;
    }
    call.reply().array(call.argc() - 2L);
    for (int i = 2; i < call.argc(); i++) {
      Command command = table.find(call.text(i));
      if (command == null) {
        call.reply().nullBulk();
      } else {
        details(call.reply(), command, out -> CommandReplies.details(out, command));
      }
    }
  }

  private void docs(Call call) {
    Collection<Command> shown = new ArrayList<>();
    if (call.argc() == 2) {
      shown = table.shown();
    } else {
      for (int i = 2; i < call.argc(); i++) {
        Command command = table.find(call.text(i));
        if (command != null) {
          shown.add(command);
        }
      }
    }
    call.reply().map(shown.size());
    for (Command command : shown) {
      call.reply().bulk(command.fullName());
      CommandReplies.documentation(call.reply(), command, call.version());
    }
  }

  /** Lists both commands and subcommands. */
  private void list(Call call) {
    Filter filter = command -> true;
    if (call.argc() == 5 && call.text(2).equalsIgnoreCase("filterby")) {
      filter = filter(call.text(3).toLowerCase(Locale.ROOT), call.text(4));
    } else if (call.argc() != 2) {
      throw CommandError.SYNTAX;
    }
    List<String> names = new ArrayList<>();
    for (Command command : table.shown()) {
      addIf(filter, command, names);
      for (Command child : command.subcommands().values()) {
        addIf(filter, child, names);
      }
    }
    call.reply().array(names.size());
    names.forEach(call.reply()::bulk);
  }

  private static void addIf(Filter filter, Command command, List<String> names) {
    if (filter.accepts(command)) {
      names.add(command.fullName());
    }
  }

  @FunctionalInterface
  private interface Filter {
    boolean accepts(Command command);
  }

  private Filter filter(String kind, String value) {
    return switch (kind) {
      case "module" ->
          command ->
              table.modules().stream()
                  .anyMatch(module ->
                      module.name().equalsIgnoreCase(value)
                          && !Collections.disjoint(module.categories(), command.categories()));
      case "aclcat" -> {
        String category = value.toLowerCase(Locale.ROOT);
        yield command -> command.categories().contains(category);
      }
      case "pattern" -> {
        GlobPattern glob = GlobPattern.ignoringCase(value);
        yield command -> glob.matches(command.fullName());
      }
      default -> throw CommandError.SYNTAX;
    };
  }

  private void keys(Call call, boolean withFlags) {
    Command command = named(call);
    if (command == null) {
      throw INVALID_COMMAND;
    }
    if (command.keySpecs().stream().allMatch(spec -> spec.flags().contains("not_key"))) {
      throw NO_KEYS;
    }
    if (!command.accepts(call.argc() - 2)) {
      throw BAD_COUNT;
    }
    List<KeyFinder.Key> keys = keysOf(command, call);
    ReplyWriter reply = call.reply();
    reply.array(keys.size());
    for (KeyFinder.Key key : keys) {
      if (withFlags) {
        reply.array(2);
      }
      reply.bulk(call.address(key.argument()), call.length(key.argument()));
      if (withFlags) {
        reply.set(key.flags().size());
        key.flags().forEach(reply::simple);
      }
    }
  }

  private static List<KeyFinder.Key> keysOf(Command command, Call call) {
    // If there are no keys or numkeys is invalid, return an empty list for a script command such as
    // EVAL. For any other command, report an error.
    boolean mayHaveNone = command.has(CommandFlag.NO_MANDATORY_KEYS);
    try {
      List<KeyFinder.Key> keys = KeyFinder.find(command, call.request(), 2);
      if (!keys.isEmpty() || mayHaveNone) {
        return keys;
      }
    } catch (CommandError invalid) {
      if (mayHaveNone) {
        return List.of();
      }
      throw invalid;
    }
    throw KeyFinder.INVALID_ARGUMENTS;
  }

  private @Nullable Command named(Call call) {
    Command command = table.find(call.text(2));
    if (command == null || command.subcommands().isEmpty() || call.argc() == 3) {
      return command;
    }
    return command.subcommands().get(call.text(3).toLowerCase(Locale.ROOT));
  }
}
