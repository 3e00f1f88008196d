package dev.millrace.engine.sentinel;

import static dev.millrace.engine.command.CommandFlag.ADMIN;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.MAY_REPLICATE;
import static dev.millrace.engine.command.CommandFlag.NOSCRIPT;
import static dev.millrace.engine.command.CommandFlag.PUBSUB;
import static dev.millrace.engine.command.CommandFlag.STALE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.Trait;

/** The COMMAND metadata of the Sentinel-only commands. */
final class SentinelDeclarations {
  private static final Argument MASTER = text("master-name");
  private static final Argument FAILOVER_MODE =
      Argument.oneOf(
              "mode",
              Argument.token("coordinated", "COORDINATED"),
              Argument.block("target", text("host"), Argument.of("port", "integer")).after("TO"))
          .optional();

  private SentinelDeclarations() {}

  private static Argument text(String name) {
    return Argument.of(name, "string");
  }

  private static Command.Builder constantTime(
      String name, int arity, String since, String summary) {
    return Command.named(name)
        .arity(arity)
        .group("sentinel")
        .since(since)
        .flags(ADMIN)
        .traits(Trait.FOR_SENTINEL)
        .complexity("O(1)")
        .summary(summary);
  }

  private static Command.Builder linearTime(String name, int arity, String since, String summary) {
    return constantTime(name, arity, since, summary)
        .complexity("O(N) in the number of instances returned.");
  }

  /** Declares SENTINEL, with one handler for all subcommands. */
  static Command.Builder sentinel(CommandHandler handler) {
    Command.Builder container =
        constantTime("sentinel", -2, "2.8.4", "Groups the Sentinel subcommands.")
            .complexity("Depends on the subcommand.");
    for (Command.Builder each : subcommands()) {
      container.subcommand(each.handledBy(handler));
    }
    container.subcommand(
        linearTime("candidates", 3, "7.0.0", "Returns whether each replica could be promoted.")
            .arguments(MASTER)
            .handledBy(handler));
    container.subcommand(
        linearTime("events", 2, "7.0.0", "Returns the last events, newest first.")
            .handledBy(handler));
    return container;
  }

  private static Command.Builder[] subcommands() {
    return new Command.Builder[] {
      constantTime(
              "ckquorum",
              3,
              "2.8.4",
              "Checks whether enough Sentinels are reachable for a failover.")
          .arguments(MASTER),
      constantTime("config", -3, "6.2.0", "Reads or changes the global Sentinel configuration.")
          .arguments(
              Argument.oneOf(
                  "set_or_get",
                  Argument.block("set_param_value", text("parameter"), text("value"))
                      .after("SET")
                      .multiple(),
                  text("parameter").after("GET").multiple())),
      linearTime("debug", -2, "7.0.0", "Reads or changes Sentinel's internal timing parameters.")
          .arguments(
              Argument.block("parameter_value", text("parameter"), text("value")).multiple()),
      constantTime("failover", -3, "2.8.4", "Forces a failover of a master to one of its replicas.")
          .arguments(MASTER, FAILOVER_MODE),
      constantTime(
              "get-primary-addr-by-name", 3, "8.0.0", "Valkey's name for GET-MASTER-ADDR-BY-NAME.")
          .arguments(MASTER),
      constantTime(
              "is-primary-down-by-addr", 6, "8.0.0", "Valkey's name for IS-MASTER-DOWN-BY-ADDR.")
          .arguments(
              text("ip"),
              Argument.of("port", "integer"),
              Argument.of("current-epoch", "integer"),
              text("runid")),
      constantTime("primary", 3, "8.0.0", "Valkey's name for MASTER.").arguments(MASTER),
      linearTime("primaries", 2, "8.0.0", "Valkey's name for MASTERS."),
      constantTime("flushconfig", 2, "2.8.4", "Writes the configuration file."),
      constantTime(
              "get-master-addr-by-name", 3, "2.8.4", "Returns the current address of a master.")
          .arguments(MASTER),
      constantTime("help", 2, "6.2.0", "Lists the subcommands."),
      linearTime(
              "info-cache", -3, "3.2.0", "Returns the cached INFO of masters and their replicas.")
          .arguments(text("nodename").multiple()),
      constantTime(
              "is-master-down-by-addr",
              6,
              "2.8.4",
              "Internal: asks another Sentinel whether a master is down, or for its vote.")
          .arguments(
              text("ip"),
              Argument.of("port", "integer"),
              Argument.of("current-epoch", "integer"),
              text("runid")),
      constantTime("master", 3, "2.8.4", "Returns the state of a master.").arguments(MASTER),
      linearTime("masters", 2, "2.8.4", "Returns the state of all masters."),
      constantTime("monitor", 6, "2.8.4", "Starts monitoring a master.")
          .arguments(
              text("name"),
              text("ip"),
              Argument.of("port", "integer"),
              Argument.of("quorum", "integer")),
      constantTime("myid", 2, "6.2.0", "Returns the ID of this Sentinel."),
      linearTime("pending-scripts", 2, "2.8.4", "Lists the running and queued scripts."),
      constantTime("remove", 3, "2.8.4", "Stops monitoring a master.").arguments(MASTER),
      linearTime("replicas", 3, "5.0.0", "Returns the state of a master's replicas.")
          .arguments(MASTER),
      linearTime(
              "reset", 3, "2.8.4", "Resets the state of matching masters, keeping their addresses.")
          .arguments(Argument.of("pattern", "pattern")),
      linearTime("sentinels", 3, "2.8.4", "Lists the other Sentinels that monitor a master.")
          .arguments(MASTER),
      constantTime("set", -5, "2.8.4", "Changes the monitoring settings of a master.")
          .arguments(
              MASTER, Argument.block("option_value", text("option"), text("value")).multiple()),
      constantTime(
              "simulate-failure",
              -3,
              "3.2.0",
              "Simulates a crash of this Sentinel during a failover.")
          .arguments(
              Argument.oneOf(
                      "mode",
                      Argument.token("crash-after-election", "CRASH-AFTER-ELECTION"),
                      Argument.token("crash-after-promotion", "CRASH-AFTER-PROMOTION"),
                      Argument.token("help", "HELP"))
                  .optional()
                  .multiple()),
      linearTime("slaves", 3, "2.8.0", "The older name of SENTINEL REPLICAS.").arguments(MASTER)
    };
  }

  /** Declares the Sentinel variant of ROLE. */
  static Command.Builder role() {
    return Command.named("role")
        .arity(1)
        .group("server")
        .since("2.8.12")
        .flags(NOSCRIPT, LOADING, STALE, FAST)
        .categories("admin", "dangerous")
        .traits(Trait.FOR_SENTINEL)
        .complexity("O(1)")
        .summary("Returns the role sentinel and the names of the monitored masters.");
  }

  /** Declares the Sentinel variant of PUBLISH. */
  static Command.Builder publish() {
    return Command.named("publish")
        .arity(3)
        .group("pubsub")
        .since("2.0.0")
        .flags(PUBSUB, LOADING, STALE, FAST, MAY_REPLICATE)
        .traits(Trait.FOR_SENTINEL)
        .complexity("O(1)")
        .summary("Internal: delivers hello messages between Sentinels.")
        .arguments(text("channel"), text("message"));
  }
}
