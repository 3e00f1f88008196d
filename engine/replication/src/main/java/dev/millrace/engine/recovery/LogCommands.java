package dev.millrace.engine.recovery;

import static dev.millrace.engine.command.Command.named;

import dev.millrace.engine.admin.ServerCommands;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.generic.SlotDeletion;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.DataCommands;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.core.Scripting;
import java.util.List;

/**
 * Builds the command table for replaying an AOF into a scratch dataset. Write commands get their
 * real handlers, and replicated commands such as PING get no-op handlers.
 */
final class LogCommands {
  /** Commands that matter only to live replicas and subscribers. */
  private static final List<String> IGNORED = List.of("ping", "replconf", "publish", "spublish");

  private LogCommands() {}

  /**
   * Adds the commands needed for AOF replay to {@code table}.
   *
   * @param scripts the scripting engine, which must operate on {@code dataset}
   */
  static void declare(
      CommandTable table,
      Config config,
      Dataset dataset,
      Scripting scripts,
      PluginCommands plugins) {
    table
        .on(dataset.keyspace.hashing())
        .addAll(
            DataCommands.values(config, dataset, () -> {}),
            DataCommands.scriptsAndTransactions(config, dataset, scripts),
            plugins.commandsOn(dataset),
            controlCommands());
  }

  private static CommandGroup controlCommands() {
    return table -> {
      table.add(named("select").arity(2).handledBy(LogCommands::select));
      table.add(ServerCommands.swapdb());
      table.add(
          named("cluster")
              .arity(-2)
              .subcommand(named("failover").arity(-2).handledBy(call -> {}))
              .subcommand(named("setslot").arity(-4).handledBy(call -> {}))
              .subcommand(named("syncslots").arity(-3).handledBy(call -> {}))
              .subcommand(named("flushslot").arity(-3).handledBy(SlotDeletion::flushSlot)));
      IGNORED.forEach(name -> table.add(named(name).arity(-1).handledBy(call -> {})));
    };
  }

  private static void select(Call call) {
    long index = call.longArgument(1);
    if (index < 0 || index >= call.keyspace().databases()) {
      throw CommandError.BAD_DATABASE;
    }
    call.client().select((int) index);
  }
}
