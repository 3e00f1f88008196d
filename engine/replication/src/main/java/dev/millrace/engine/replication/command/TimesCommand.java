package dev.millrace.engine.replication.command;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.persistence.stream.WriteTimes;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.List;

/**
 * {@code MILLRACE TIMES offset}: lists the write times of the replication stream from that offset
 * on. Backups use it to record when the master made each write, instead of when the backup received
 * it.
 *
 * <p>Runs on: executor thread.
 */
final class TimesCommand {
  private static final int MARKS_MAX = 1000;
  private static final CommandError BAD_OFFSET =
      new CommandError("ERR offset must be a non-negative integer");
  private static final CommandError MAY_NOT_WAIT =
      new CommandError("ERR MILLRACE TIMES must block, which is not allowed in this context");

  private final WriteTimes times;
  private final Clients clients;

  TimesCommand(WriteTimes times, Clients clients) {
    this.times = times;
    this.clients = clients;
  }

  Command.Builder declaration() {
    return Command.named("times")
        .arity(3)
        .flags(CommandFlag.ADMIN, CommandFlag.NOSCRIPT, CommandFlag.STALE)
        .group("server")
        .since("7.0.0")
        .complexity("O(log N) where N is the number of recorded times")
        .summary("Returns when the replication stream reached its offsets.")
        .arguments(Argument.of("offset", "integer"))
        .handledBy(this::run);
  }

  private void run(Call call) {
    long offset = call.longArgument(2, BAD_OFFSET);
    if (offset < 0) {
      throw BAD_OFFSET;
    }
    if (call.client().mayNotBlock()) {
      throw MAY_NOT_WAIT;
    }
    Waiting waiting = Waiting.begin(clients, call);
    times.read(offset, MARKS_MAX, marks -> waiting.end(client -> write(client.reply(), marks)));
  }

  private static void write(ReplyWriter reply, List<TimeMark> marks) {
    reply.array(marks.size());
    for (TimeMark mark : marks) {
      reply.array(3);
      reply.integer(mark.offset());
      reply.integer(mark.millis());
      reply.bulk(mark.origin() == TimeMark.Origin.MASTER ? "written" : "received");
    }
  }
}
