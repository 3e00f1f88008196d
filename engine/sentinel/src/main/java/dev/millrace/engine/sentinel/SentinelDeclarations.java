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

  private SentinelDeclarations() {}

  private static Argument text(String name) {
    return Argument.of(name, "string");
  }

  private static Command.Builder one(String name, int arity, String since, String summary) {
    return Command.named(name)
        .arity(arity)
        .group("sentinel")
        .since(since)
        .flags(ADMIN)
        .traits(Trait.FOR_SENTINEL)
        .complexity("O(1)")
        .summary(summary);
  }

  private static Command.Builder all(String name, int arity, String since, String summary) {
    return one(name, arity, since, summary).complexity("O(N) in the number of instances returned.");
  }

  /** Declares SENTINEL, with one handler for all subcommands. */
  static Command.Builder sentinel(CommandHandler answer) {
    Command.Builder container =
        one("sentinel", -2, "2.8.4", "Groups the Sentinel subcommands.")
            .complexity("Depends on subcommand.");
    for (Command.Builder each : subcommands()) {
      container.subcommand(each.handledBy(answer));
    }
    return container;
  }

  private static Command.Builder[] subcommands() {
    return new Command.Builder[] {
      one("ckquorum", 3, "2.8.4", "Checks whether enough Sentinels are reachable for a failover.")
          .arguments(MASTER),
      one("config", -3, "6.2.0", "Reads or changes the global Sentinel configuration.")
          .arguments(
              Argument.oneOf(
                  "set_or_get",
                  Argument.block("set_param_value", text("parameter"), text("value"))
                      .after("SET")
                      .multiple(),
                  text("parameter").after("GET").multiple())),
      all("debug", -2, "7.0.0", "Reads or changes Sentinel's internal timing parameters.")
          .arguments(
              Argument.block("parameter_value", text("parameter"), text("value")).multiple()),
      one("failover", -3, "2.8.4", "Forces a failover of a master to one of its replicas.")
          .arguments(MASTER, Argument.token("coordinated", "COORDINATED").optional()),
      one("get-primary-addr-by-name", 3, "8.0.0", "Valkey's name for GET-MASTER-ADDR-BY-NAME.")
          .arguments(MASTER),
      one("is-primary-down-by-addr", 6, "8.0.0", "Valkey's name for IS-MASTER-DOWN-BY-ADDR.")
          .arguments(
              text("ip"),
              Argument.of("port", "integer"),
              Argument.of("current-epoch", "integer"),
              text("runid")),
      one("primary", 3, "8.0.0", "Valkey's name for MASTER.").arguments(MASTER),
      all("primaries", 2, "8.0.0", "Valkey's name for MASTERS."),
      one("flushconfig", 2, "2.8.4", "Writes the configuration file."),
      one("get-master-addr-by-name", 3, "2.8.4", "Returns the current address of a master.")
          .arguments(MASTER),
      one("help", 2, "6.2.0", "Lists the subcommands."),
      all("info-cache", -3, "3.2.0", "Returns the cached INFO of masters and their replicas.")
          .arguments(text("nodename").multiple()),
      one(
              "is-master-down-by-addr",
              6,
              "2.8.4",
              "Internal: asks another Sentinel whether a master is down, or for its vote.")
          .arguments(
              text("ip"),
              Argument.of("port", "integer"),
              Argument.of("current-epoch", "integer"),
              text("runid")),
      one("master", 3, "2.8.4", "Returns the state of a master.").arguments(MASTER),
      all("masters", 2, "2.8.4", "Returns the state of all masters."),
      one("monitor", 6, "2.8.4", "Starts monitoring a master.")
          .arguments(
              text("name"),
              text("ip"),
              Argument.of("port", "integer"),
              Argument.of("quorum", "integer")),
      one("myid", 2, "6.2.0", "Returns the ID of this Sentinel."),
      all("pending-scripts", 2, "2.8.4", "Lists the running and queued scripts."),
      one("remove", 3, "2.8.4", "Stops monitoring a master.").arguments(MASTER),
      all("replicas", 3, "5.0.0", "Returns the state of a master's replicas.").arguments(MASTER),
      all("reset", 3, "2.8.4", "Resets the state of matching masters, keeping their addresses.")
          .arguments(Argument.of("pattern", "pattern")),
      all("sentinels", 3, "2.8.4", "Lists the other Sentinels that monitor a master.")
          .arguments(MASTER),
      one("set", -5, "2.8.4", "Changes the monitoring settings of a master.")
          .arguments(
              MASTER, Argument.block("option_value", text("option"), text("value")).multiple()),
      one("simulate-failure", -3, "3.2.0", "Simulates a crash of this Sentinel during a failover.")
          .arguments(
              Argument.oneOf(
                      "mode",
                      Argument.token("crash-after-election", "CRASH-AFTER-ELECTION"),
                      Argument.token("crash-after-promotion", "CRASH-AFTER-PROMOTION"),
                      Argument.token("help", "HELP"))
                  .optional()
                  .multiple()),
      all("slaves", 3, "2.8.0", "The older name of SENTINEL REPLICAS.").arguments(MASTER)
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
