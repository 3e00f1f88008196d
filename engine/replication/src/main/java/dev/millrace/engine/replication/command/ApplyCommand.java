package dev.millrace.engine.replication.command;

import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.client.ErrorTexts;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.protocol.ReplyWriter;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * {@code MILLRACE APPLY UNTIL offset | UNTIL TIME milliseconds | CATCHUP | RESUME}.
 *
 * <p>Runs on: executor thread.
 */
final class ApplyCommand {
  private static final byte[] UNTIL = lower("until");
  private static final byte[] TIME = lower("time");
  private static final byte[] CATCHUP = lower("catchup");
  private static final byte[] RESUME = lower("resume");
  private static final CommandError BAD_OFFSET =
      new CommandError("ERR offset must be a non-negative integer");
  private static final CommandError BAD_TIME =
      new CommandError("ERR time must be a number of milliseconds since the epoch");
  private static final CommandError NOT_DELAYED =
      new CommandError("ERR this server is not a replica with repl-apply-delay");

  private final Supplier<@Nullable ApplyControl> control;
  private final Clients clients;

  ApplyCommand(Supplier<@Nullable ApplyControl> control, Clients clients) {
    this.clients = clients;
    this.control = control;
  }

  private static byte[] lower(String word) {
    return word.getBytes(StandardCharsets.US_ASCII);
  }

  void run(Call call) {
    int argc = call.argc();
    if (call.is(2, UNTIL) && argc == 4) {
      until(control(), call.longArgument(3, BAD_OFFSET));
    } else if (call.is(2, UNTIL) && argc == 5 && call.is(3, TIME)) {
      untilTime(control(), call.longArgument(4, BAD_TIME));
    } else if (call.is(2, CATCHUP) && argc == 3) {
      control().catchUp();
      call.reply().ok();
      return;
    } else if (call.is(2, RESUME) && argc == 3) {
      control().resume();
    } else {
      throw CommandError.SYNTAX;
    }
    Waiting waiting = Waiting.begin(clients, call);
    control().saveLimit(failure -> waiting.end(client -> write(client.reply(), failure)));
  }

  private static void write(ReplyWriter reply, @Nullable String failure) {
    if (failure == null) {
      reply.ok();
    } else {
      reply.error("ERR the change is in effect, but a restart would forget it: " + failure);
    }
  }

  private ApplyControl control() {
    ApplyControl found = control.get();
    if (found == null) {
      throw NOT_DELAYED;
    }
    return found;
  }

  private static void until(ApplyControl control, long offset) {
    if (offset < 0) {
      throw BAD_OFFSET;
    }
    long applied = control.appliedOffset();
    if (offset < applied) {
      throw new CommandError(ErrorTexts.offsetPassed(offset, applied));
    }
    control.until(offset);
  }

  private static void untilTime(ApplyControl control, long millis) {
    if (millis < 0) {
      throw BAD_TIME;
    }
    if (!control.untilTime(millis)) {
      throw new CommandError(
          "ERR writes received after that time have already been applied, the dataset"
              + " is at offset "
              + control.appliedOffset());
    }
  }
}
