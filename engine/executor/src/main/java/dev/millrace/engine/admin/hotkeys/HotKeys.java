package dev.millrace.engine.admin.hotkeys;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.pipeline.SlotCheck;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.Request;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The HOTKEYS command. It reuses the durations and reply sizes that the dispatcher already
 * measures, so tracking needs no extra clock reads.
 *
 * <p>Owned by: executor thread.
 */
public final class HotKeys implements CommandGroup, Periodic {
  private final Environment environment;
  private final Call running;
  private final Supplier<@Nullable SlotCheck> cluster;
  private @Nullable Measurement measurement;

  /**
   * Creates the HOTKEYS command.
   *
   * @param running used to read the reply size of each finished command
   * @param cluster supplies the {@link SlotCheck} in cluster mode, and null otherwise
   */
  public HotKeys(Environment environment, Call running, Supplier<@Nullable SlotCheck> cluster) {
    this.environment = environment;
    this.running = running;
    this.cluster = cluster;
  }

  /**
   * Charges a finished command's run time and network bytes to its keys. A script's cost is charged
   * to the keys in KEYS.
   */
  public void ran(Request request, Command command, long nanos) {
    if (measurement != null && measurement.isActive()) {
      measurement.add(request, command, nanos, request.sentBytes() + running.replyBytes());
    }
  }

  @Override
  public void tick(long nowMillis) {
    if (measurement != null) {
      measurement.stopIfDue(nowMillis);
    }
  }

  /**
   * Returns the Hotkeys section of INFO. The CPU time spent on tracking is reported as 0, because
   * measuring it would need a clock read.
   */
  public InfoSection section() {
    return InfoSection.of(
        "Hotkeys",
        out -> {
          if (measurement != null) {
            out.field("hotkeys-tracking-active", measurement.isActive());
            out.field("hotkeys-cmd-cpu-time", 0);
          }
        });
  }

  @Override
  public void declare(CommandTable table) {
    Argument count = Argument.of("count", "integer");
    table.addLater(
        named("hotkeys", "Groups the subcommands of hot key tracking.")
            .arity(-2)
            .complexity("Depends on the subcommand.")
            .subcommand(
                admin(
                        "start",
                        "Begins to measure the cost of commands by key.",
                        call -> start(call, table.hashing()))
                    .arity(-2)
                    .tips("request_policy:special")
                    .arguments(
                        Argument.block(
                                "metrics",
                                count,
                                Argument.token("cpu", "CPU").optional(),
                                Argument.token("net", "NET").optional())
                            .after("METRICS"),
                        Argument.of("k", "integer").after("COUNT").optional(),
                        Argument.of("seconds", "integer").after("DURATION").optional(),
                        Argument.of("ratio", "integer").after("SAMPLE").optional(),
                        Argument.block("slots", count, Argument.of("slot", "integer").multiple())
                            .after("SLOTS")
                            .optional()))
            .subcommand(
                admin("stop", "Ends the tracking and keeps its results.", this::stop)
                    .tips("request_policy:special"))
            .subcommand(
                admin("reset", "Discards the results.", this::reset).tips("request_policy:special"))
            .subcommand(
                admin("get", "Lists the keys with the highest cost.", this::get)
                    .tips(
                        "nondeterministic_output",
                        "request_policy:special",
                        "response_policy:special"))
            .subcommand(
                named("help", "Lists the subcommands.")
                    .since("8.6.1")
                    .flags(CommandFlag.LOADING, CommandFlag.STALE)
                    .handledBy(
                        HelpText.of(
                            "HOTKEYS",
                            "START METRICS <count> [CPU] [NET] [<option> ...]",
                            "    Measures CPU time, network bytes or both by key. Options:",
                            "    * COUNT <k>: how many keys GET lists, up to 64; 10 by default.",
                            "    * DURATION <seconds>: stops after this time.",
                            "    * SAMPLE <ratio>: measures one in so many commands.",
                            "    * SLOTS <count> <slot> ...: measures only these hash slots.",
                            "GET",
                            "    The totals, and the keys with the highest cost.",
                            "STOP",
                            "    Ends the tracking and keeps its results.",
                            "RESET",
                            "    Discards the results, after STOP."))));
  }

  private static Command.Builder named(String name, String summary) {
    return Command.named(name)
        .group("server")
        .since("8.6.0")
        .arity(2)
        .complexity("O(1)")
        .summary(summary);
  }

  private Command.Builder admin(String name, String summary, CommandHandler handler) {
    return named(name, summary)
        .flags(CommandFlag.ADMIN, CommandFlag.NOSCRIPT)
        .handledBy(call -> {
          tick(call.serverMillis()); // ends an expired session now; the next tick may be 1 s away
          handler.run(call);
        });
  }

  private void start(Call call, KeyHashing hashing) {
    if (measurement != null && measurement.isActive()) {
      throw new CommandError("ERR hotkey tracking session already in progress");
    }
    StartOptions options = StartOptions.of(call, cluster.get());
    measurement = new Measurement(options, hashing, environment, call.serverMillis());
    call.reply().ok();
  }

  private void stop(Call call) {
    if (measurement != null && measurement.isActive()) {
      measurement.stop(call.serverMillis());
      call.reply().ok();
    } else {
      call.reply().nullBulk();
    }
  }

  private void reset(Call call) {
    if (measurement != null && measurement.isActive()) {
      throw new CommandError("ERR hotkey tracking session in progress, stop tracking first");
    }
    measurement = null;
    call.reply().ok();
  }

  private void get(Call call) {
    ReplyWriter reply = call.reply();
    if (measurement == null) {
      reply.nullBulk();
      return;
    }
    SlotCheck slots = cluster.get();
    Map<String, Object> fields =
        measurement.fields(
            call.serverMillis(), slot -> slots == null || slots.isOwnedByShard(slot));
    reply.array(1);
    reply.map(fields.size());
    fields.forEach((name, value) -> {
      reply.bulk(name);
      write(reply, value);
    });
  }

  private static void write(ReplyWriter reply, Object value) {
    switch (value) {
      case List<?> list -> {
        reply.array(list.size());
        list.forEach(element -> write(reply, element));
      }
      case byte[] name -> reply.bulk(name);
      default -> reply.integer((Long) value);
    }
  }
}
