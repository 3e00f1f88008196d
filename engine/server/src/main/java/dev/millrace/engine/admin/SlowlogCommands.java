package dev.millrace.engine.admin;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.Iterator;
import java.util.Locale;

/**
 * SLOWLOG, and Valkey's COMMANDLOG for the same log.
 *
 * <p>Owned by: executor thread.
 */
public final class SlowlogCommands implements CommandGroup {
  private static final int ENTRIES_UNLESS_SAID = 10;
  private static final CommandError BAD_COUNT =
      new CommandError("ERR count should be greater than or equal to -1");

  private final Slowlog log;

  /** The commands over this log. */
  public SlowlogCommands(Slowlog log) {
    this.log = log;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        MonitorDeclarations.slowlog()
            .subcommand(MonitorDeclarations.slowlogReset().handledBy(this::reset))
            .subcommand(MonitorDeclarations.slowlogLen().handledBy(this::length))
            .subcommand(
                MonitorDeclarations.slowlogHelp()
                    .handledBy(
                        HelpText.of(
                            "SLOWLOG",
                            "GET [<count>]",
                            "    The newest entries: 10 by default, all with -1. Each has its",
                            "    ID, Unix time, duration in microseconds, arguments, client"
                                + " address and",
                            "    client name.",
                            "LEN",
                            "    The number of entries.",
                            "RESET",
                            "    Deletes all entries.")))
            .subcommand(MonitorDeclarations.slowlogGet().handledBy(this::get)));
    table.addLater(commandLog());
  }

  private Command.Builder commandLog() {
    Argument type = Argument.token("slow", "SLOW");
    return Command.named("commandlog")
        .group("server")
        .since("8.1.0")
        .arity(-2)
        .summary("Groups the command log subcommands.")
        .complexity("Depends on the subcommand.")
        .subcommand(
            MonitorDeclarations.slowlogEntries()
                .since("8.1.0")
                .arity(4)
                .arguments(Argument.of("count", "integer"), type)
                .handledBy(ofSlowLog(this::entries)))
        .subcommand(
            MonitorDeclarations.slowlogLen()
                .since("8.1.0")
                .arity(3)
                .arguments(type)
                .handledBy(ofSlowLog(this::length)))
        .subcommand(
            MonitorDeclarations.slowlogReset()
                .since("8.1.0")
                .arity(3)
                .arguments(type)
                .handledBy(ofSlowLog(this::reset)))
        .subcommand(
            MonitorDeclarations.slowlogHelp()
                .since("8.1.0")
                .handledBy(
                    HelpText.of(
                        "COMMANDLOG",
                        "GET <count> SLOW",
                        "    The same as SLOWLOG GET.",
                        "LEN SLOW",
                        "    The same as SLOWLOG LEN.",
                        "RESET SLOW",
                        "    The same as SLOWLOG RESET.")));
  }

  /** The other two logs would need every request and reply measured. */
  private static CommandHandler ofSlowLog(CommandHandler handler) {
    return call -> {
      String type = call.text(call.argc() - 1).toLowerCase(Locale.ROOT);
      switch (type) {
        case "slow" -> handler.run(call);
        case "large-request", "large-reply" ->
            throw new CommandError(
                "ERR Millrace does not support the command log '" + type + "', only 'slow'");
        default ->
            throw new CommandError(
                "ERR type should be one of the following: slow, large-request, large-reply");
      }
    };
  }

  private void reset(Call call) {
    log.clear();
    call.reply().ok();
  }

  private void length(Call call) {
    call.reply().integer(log.size());
  }

  private void get(Call call) {
    if (call.argc() > 3) {
      throw new CommandError(
          "ERR unknown subcommand or wrong number of arguments for '"
              + call.text(1)
              + "'. Try SLOWLOG HELP.");
    }
    entries(call);
  }

  private void entries(Call call) {
    long wanted = call.argc() == 2 ? ENTRIES_UNLESS_SAID : call.longArgument(2, BAD_COUNT);
    if (wanted < -1) {
      throw BAD_COUNT;
    }
    long count = wanted == -1 ? log.size() : Math.min(wanted, log.size());
    ReplyWriter reply = call.reply();
    reply.array(count);
    Iterator<Slowlog.Entry> entries = log.newestFirst();
    for (long i = 0; i < count; i++) {
      Slowlog.Entry entry = entries.next();
      reply.array(6);
      reply.integer(entry.id());
      reply.integer(entry.unixSeconds());
      reply.integer(entry.micros());
      reply.array(entry.arguments().size());
      for (byte[] argument : entry.arguments()) {
        reply.bulk(argument);
      }
      reply.bulk(entry.address());
      reply.bulk(entry.name());
    }
  }
}
