package dev.millrace.engine.admin.debug;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Effects;
import org.jspecify.annotations.Nullable;

/**
 * {@code DEBUG REPLICATE command [argument …]}: sends a command to replicas without running it
 * locally.
 *
 * <p>The AOF is the replication stream, so the command is also replayed at startup. Unlike Redis,
 * Millrace therefore accepts only write and publish commands. Other commands could fail on replay,
 * or would act on the server instead of its data.
 *
 * <p>Owned by: executor thread.
 */
final class DebugReplicate {
  private static final CommandError NOT_REPLICABLE =
      new CommandError("ERR only write and publish commands can be replicated");

  private @Nullable CommandTable commands;

  /** Sets the table used to look up the replicated command. */
  void commands(CommandTable all) {
    commands = all;
  }

  void run(Call call) {
    Command command = commands == null ? null : commands.find(call.address(2), call.length(2));
    if (command == null || !(command.isWrite() || command.has(CommandFlag.MAY_REPLICATE))) {
      throw NOT_REPLICABLE;
    }
    Effects effect = call.effect(call.argc() - 2);
    for (int i = 2; i < call.argc(); i++) {
      effect.argument(call.address(i), call.length(i));
    }
    call.reply().ok();
  }
}
