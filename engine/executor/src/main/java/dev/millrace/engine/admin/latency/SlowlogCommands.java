package dev.millrace.engine.admin.latency;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.Iterator;
import java.util.Locale;

/**
 * SLOWLOG, and Valkey's COMMANDLOG, which also exposes the large-request and large-reply logs.
 *
 * <p>Owned by: executor thread.
 */
public final class SlowlogCommands implements CommandGroup {
  private static final int DEFAULT_COUNT = 10;
  private static final CommandError BAD_COUNT =
      new CommandError("ERR count should be greater than or equal to -1");

  private final Slowlog logs;

  public SlowlogCommands(Slowlog logs) {
    this.logs = logs;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        MonitorDeclarations.slowlog()
            .subcommand(
                MonitorDeclarations.slowlogReset().handledBy(call -> reset(call, logs.slow)))
            .subcommand(MonitorDeclarations.slowlogLen().handledBy(call -> length(call, logs.slow)))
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
    Argument type =
        Argument.oneOf(
            "type",
            Argument.token("slow", "SLOW"),
            Argument.token("large-request", "LARGE-REQUEST"),
            Argument.token("large-reply", "LARGE-REPLY"));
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
                .handledBy(call -> entries(call, count(call), named(call))))
        .subcommand(
            MonitorDeclarations.slowlogLen()
                .since("8.1.0")
                .arity(3)
                .arguments(type)
                .handledBy(call -> length(call, named(call))))
        .subcommand(
            MonitorDeclarations.slowlogReset()
                .since("8.1.0")
                .arity(3)
                .arguments(type)
                .handledBy(call -> reset(call, named(call))))
        .subcommand(
            MonitorDeclarations.slowlogHelp()
                .since("8.1.0")
                .handledBy(
                    HelpText.of(
                        "COMMANDLOG",
                        "GET <count> <type>",
                        "    The newest entries, all with -1. They are as in SLOWLOG GET, but",
                        "    the logs of large requests and replies give bytes, not microseconds.",
                        "LEN <type>",
                        "    The number of entries.",
                        "RESET <type>",
                        "    Deletes all entries.",
                        "The type is SLOW, LARGE-REQUEST or LARGE-REPLY.")));
  }

  /** Returns the command log selected by the last argument. */
  private CommandLog named(Call call) {
    return switch (call.text(call.argc() - 1).toLowerCase(Locale.ROOT)) {
      case "slow" -> logs.slow;
      case "large-request" -> logs.largeRequests;
      case "large-reply" -> logs.largeReplies;
      default ->
          throw new CommandError(
              "ERR type should be one of the following: slow, large-request, large-reply");
    };
  }

  private static void reset(Call call, CommandLog log) {
    log.clear();
    call.reply().ok();
  }

  private static void length(Call call, CommandLog log) {
    call.reply().integer(log.size());
  }

  private void get(Call call) {
    if (call.argc() > 3) {
      throw new CommandError(
          "ERR unknown subcommand or wrong number of arguments for '"
              + call.text(1)
              + "'. Try SLOWLOG HELP.");
    }
    entries(call, count(call), logs.slow);
  }

  private static long count(Call call) {
    long wanted = call.argc() == 2 ? DEFAULT_COUNT : call.longArgument(2, BAD_COUNT);
    if (wanted < -1) {
      throw BAD_COUNT;
    }
    return wanted;
  }

  private static void entries(Call call, long wanted, CommandLog log) {
    long count = wanted == -1 ? log.size() : Math.min(wanted, log.size());
    ReplyWriter reply = call.reply();
    reply.array(count);
    Iterator<CommandLog.Entry> entries = log.newestFirst();
    for (long i = 0; i < count; i++) {
      CommandLog.Entry entry = entries.next();
      reply.array(6);
      reply.integer(entry.id());
      reply.integer(entry.unixSeconds());
      reply.integer(entry.value());
      reply.array(entry.arguments().size());
      for (byte[] argument : entry.arguments()) {
        reply.bulk(argument);
      }
      reply.bulk(entry.address());
      reply.bulk(entry.name());
    }
  }
}
