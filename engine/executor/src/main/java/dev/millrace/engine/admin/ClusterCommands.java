package dev.millrace.engine.admin;

import static dev.millrace.engine.command.CommandFlag.ADMIN;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.NOSCRIPT;
import static dev.millrace.engine.command.CommandFlag.NO_ASYNC_LOADING;
import static dev.millrace.engine.command.CommandFlag.STALE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.command.generic.SlotDeletion;
import java.util.function.Function;

/**
 * CLUSTER, READONLY, READWRITE and ASKING. As in Redis, a standalone server also declares these
 * commands, so that clients can discover them. Calling them there fails with Redis's error.
 *
 * <p>Owned by: executor thread.
 */
public final class ClusterCommands implements CommandGroup {
  private static final CommandError DISABLED =
      new CommandError("ERR This instance has cluster support disabled");
  private static final String NONDETERMINISTIC = "nondeterministic_output";
  private static final String CLUSTER = "cluster";

  private final Function<String, CommandHandler> handlers;

  /** Creates the commands for a standalone server. */
  public ClusterCommands() {
    this(name ->
        switch (name) {
          case "cluster|setslot" -> unlessReplicated(ClusterCommands::refuse);
          case "cluster|syncslots" -> SlotDeletion::syncSlots;
          default -> ClusterCommands::refuse;
        });
  }

  /** Creates the commands for a cluster node; {@code handlers} is keyed by full command name. */
  public ClusterCommands(Function<String, CommandHandler> handlers) {
    this.handlers = handlers;
  }

  @Override
  public void declare(CommandTable table) {
    Command.Builder cluster =
        Command.named(CLUSTER)
            .group("cluster")
            .since("3.0.0")
            .arity(-2)
            .summary("Groups the Redis Cluster subcommands.")
            .complexity("Depends on the subcommand.");
    declareQueries(cluster);
    declareAdminQueries(cluster);
    declareSlots(cluster);
    declareReplicated(cluster);
    declareNodes(cluster);
    table.add(cluster);
    table.add(
        connection("readonly", LOADING, STALE, FAST)
            .summary("Lets a connection read from a replica of a cluster."));
    table.add(connection("readwrite", LOADING, STALE, FAST).summary("Reverts READONLY."));
    table.add(
        connection("asking", FAST)
            .summary("Allows the next command on a slot that is being imported."));
  }

  private Command.Builder connection(String name, CommandFlag... flags) {
    return Command.named(name)
        .group("cluster")
        .since("3.0.0")
        .arity(1)
        .flags(flags)
        .categories("connection")
        .complexity("O(1)")
        .handledBy(handlers.apply(name));
  }

  private void declareQueries(Command.Builder to) {
    to.subcommand(
        query("info", "3.0.0", 2).tips(NONDETERMINISTIC).summary("Describes the cluster."));
    to.subcommand(query("nodes", "3.0.0", 2).tips(NONDETERMINISTIC).summary("Lists the nodes."));
    to.subcommand(
        query("shards", "7.0.0", 2)
            .tips(NONDETERMINISTIC)
            .summary("Lists the shards with their slots and nodes."));
    to.subcommand(
        query("slots", "3.0.0", 2)
            .tips(NONDETERMINISTIC)
            .summary("Lists which node serves which slots."));
    to.subcommand(
        query("links", "7.0.0", 2).tips(NONDETERMINISTIC).summary("Lists the cluster bus links."));
    to.subcommand(query("myid", "3.0.0", 2).summary("Returns this node's ID."));
    to.subcommand(
        query("myshardid", "7.2.0", 2)
            .tips(NONDETERMINISTIC)
            .summary("Returns the ID of this node's shard."));
    to.subcommand(
        query("slot-stats", "8.2.0", -4)
            .tips(NONDETERMINISTIC)
            .summary("Counts the keys in the slots of this shard.")
            .arguments(
                Argument.oneOf(
                    "filter",
                    Argument.block(
                            "slotsrange",
                            Argument.of("start-slot", "integer"),
                            Argument.of("end-slot", "integer"))
                        .after("SLOTSRANGE"),
                    Argument.block(
                            "orderby",
                            Argument.of("metric", "string"),
                            Argument.of("limit", "integer").after("LIMIT").optional(),
                            Argument.oneOf(
                                    "order",
                                    Argument.token("asc", "ASC"),
                                    Argument.token("desc", "DESC"))
                                .optional())
                        .after("ORDERBY"))));
    to.subcommand(
        query("keyslot", "3.0.0", 3)
            .summary("Returns the slot of a key.")
            .arguments(Argument.of("key", "string")));
    to.subcommand(
        query("getkeysinslot", "3.0.0", 4)
            .tips(NONDETERMINISTIC)
            .summary("Returns keys of a slot.")
            .arguments(Argument.of("slot", "integer"), Argument.of("count", "integer")));
    to.subcommand(
        query("countkeysinslot", "3.0.0", 3)
            .summary("Counts the keys of a slot.")
            .arguments(Argument.of("slot", "integer")));
    to.subcommand(
        child("help", "5.0.0", 2).flags(LOADING, STALE).summary("Lists the subcommands."));
  }

  private void declareAdminQueries(Command.Builder to) {
    for (String name : new String[] {"replicas", "slaves"}) {
      to.subcommand(
          child(name, name.equals("slaves") ? "3.0.0" : "5.0.0", 3)
              .flags(ADMIN, STALE)
              .tips(NONDETERMINISTIC)
              .summary("Lists the replicas of a master.")
              .arguments(Argument.of("node-id", "string")));
    }
    to.subcommand(
        child("count-failure-reports", "3.0.0", 3)
            .flags(ADMIN, STALE)
            .tips(NONDETERMINISTIC)
            .summary("Counts the failure reports for a node.")
            .arguments(Argument.of("node-id", "string")));
  }

  private void declareSlots(Command.Builder to) {
    Argument slots = Argument.of("slot", "integer").multiple();
    Argument ranges =
        Argument.block(
                "start-slot_end-slot",
                Argument.of("start-slot", "integer"),
                Argument.of("end-slot", "integer"))
            .multiple();
    to.subcommand(
        change("addslots", "3.0.0", -3).summary("Assigns slots to this node.").arguments(slots));
    to.subcommand(
        change("addslotsrange", "7.0.0", -4)
            .summary("Assigns slot ranges to this node.")
            .arguments(ranges));
    to.subcommand(change("delslots", "3.0.0", -3).summary("Unassigns slots.").arguments(slots));
    to.subcommand(
        change("delslotsrange", "7.0.0", -4).summary("Unassigns slot ranges.").arguments(ranges));
    to.subcommand(change("flushslots", "3.0.0", 2).summary("Unassigns all of this node's slots."));
    to.subcommand(
        change("setslot", "3.0.0", -4)
            .summary("Sets a slot's owner or migration state.")
            .arguments(
                Argument.of("slot", "integer"),
                Argument.oneOf(
                    "subcommand",
                    Argument.of("node-id", "string").after("IMPORTING"),
                    Argument.of("node-id", "string").after("MIGRATING"),
                    Argument.of("node-id", "string").after("NODE"),
                    Argument.token("stable", "STABLE"))));
    to.subcommand(
        change("migration", "8.4.0", -4)
            .summary("Migrates slots to this node atomically, and reports the progress.")
            .arguments(migration()));
  }

  /**
   * Declares the subcommands that a Redis 8 or Valkey 9 master replicates during slot migration.
   */
  private void declareReplicated(Command.Builder to) {
    to.subcommand(
        Command.named("syncslots")
            .since("8.4.0")
            .arity(-3)
            .flags(ADMIN, STALE, NO_ASYNC_LOADING)
            .summary("Reports the progress of a master's slot migration to its replicas.")
            .complexity("O(1)")
            .handledBy(handlers.apply(CLUSTER + "|syncslots")));
    to.subcommand(
        Command.named("flushslot")
            .since("9.0.0")
            .arity(-3)
            .flags(CommandFlag.WRITE, ADMIN, NO_ASYNC_LOADING)
            .categories("keyspace")
            .summary("Deletes the keys of a hash slot on a master's replicas.")
            .complexity("O(N) in the number of keys.")
            .arguments(Argument.of("slot", "integer"))
            .handledBy(SlotDeletion::flushSlot));
  }

  private static Argument migration() {
    return Argument.oneOf(
        "subcommand",
        Argument.block(
                "import",
                Argument.token("replica", "REPLICA").optional(),
                Argument.block(
                        "range",
                        Argument.of("start-slot", "integer"),
                        Argument.of("end-slot", "integer"))
                    .multiple())
            .after("IMPORT"),
        Argument.oneOf(
                "cancel",
                Argument.of("task-id", "string").after("ID"),
                Argument.token("all", "ALL"))
            .after("CANCEL"),
        Argument.oneOf(
                "status",
                Argument.of("task-id", "string").after("ID").optional(),
                Argument.token("all", "ALL").optional())
            .after("STATUS"));
  }

  private void declareNodes(Command.Builder to) {
    Argument node = Argument.of("node-id", "string");
    to.subcommand(
        change("forget", "3.0.0", 3)
            .summary("Removes a node from this node's table.")
            .arguments(node));
    to.subcommand(
        change("replicate", "3.0.0", 3)
            .traits(Trait.CHANGES_ROLE)
            .summary("Makes this node a replica of another.")
            .arguments(node));
    to.subcommand(
        change("meet", "3.0.0", -4)
            .summary("Connects this node to another, joining its cluster.")
            .arguments(
                Argument.of("ip", "string"),
                Argument.of("port", "integer"),
                Argument.of("cluster_bus_port", "integer").since("4.0.0").optional()));
    to.subcommand(
        change("failover", "3.0.0", -2)
            .handledBy(unlessReplicated(handlers.apply(CLUSTER + "|failover")))
            .traits(Trait.CHANGES_ROLE)
            .summary("Promotes this replica to master.")
            .arguments(
                Argument.oneOf(
                        "options",
                        Argument.token("force", "FORCE"),
                        Argument.token("takeover", "TAKEOVER"))
                    .optional()));
    to.subcommand(
        child("reset", "3.0.0", -2)
            .flags(ADMIN, NOSCRIPT, STALE)
            .summary("Resets this node's cluster state.")
            .arguments(
                Argument.oneOf(
                        "hard_soft", Argument.token("hard", "HARD"), Argument.token("soft", "SOFT"))
                    .optional()));
    to.subcommand(change("saveconfig", "3.0.0", 2).summary("Writes the node's state to disk."));
    to.subcommand(
        change("bumpepoch", "3.0.0", 2)
            .tips(NONDETERMINISTIC)
            .summary("Increments the configuration epoch."));
    to.subcommand(
        change("set-config-epoch", "3.0.0", 3)
            .summary("Sets a new node's configuration epoch.")
            .arguments(Argument.of("config-epoch", "integer")));
  }

  private Command.Builder query(String name, String since, int arity) {
    return child(name, since, arity).flags(STALE);
  }

  private Command.Builder change(String name, String since, int arity) {
    return child(name, since, arity).flags(ADMIN, STALE, NO_ASYNC_LOADING);
  }

  private Command.Builder child(String name, String since, int arity) {
    return Command.named(name)
        .since(since)
        .arity(arity)
        .complexity("O(N) in the number of nodes or slots involved.")
        .handledBy(handlers.apply(CLUSTER + "|" + name));
  }

  /**
   * Ignores a subcommand that comes from a master or the AOF. Valkey replicates SETSLOT, and at a
   * shutdown a FAILOVER that is meant for one of its Valkey replicas.
   */
  private static CommandHandler unlessReplicated(CommandHandler forClients) {
    return call -> {
      if (!call.client().isMasterOrInternal()) {
        forClients.run(call);
      }
    };
  }

  private static void refuse(Call call) {
    throw DISABLED;
  }
}
