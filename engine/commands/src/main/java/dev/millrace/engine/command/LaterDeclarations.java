package dev.millrace.engine.command;

/**
 * Commands are declared with their Redis 7.0 metadata. This class applies the changes of later
 * Redis versions, such as new routing tips for cluster clients.
 *
 * <p>It omits two changes that would reject calls that Redis 7.0 accepts. WAIT does not join the
 * ACL category {@code blocking}, and SUBSCRIBE does not get the {@code denyoom} flag.
 *
 * <p>Stateless.
 */
final class LaterDeclarations {
  private static final String ALL_NODES = "request_policy:all_nodes";
  private static final String SPECIAL_RESPONSE = "response_policy:special";
  private static final String NONDETERMINISTIC = "nondeterministic_output";

  private LaterDeclarations() {}

  /** Applies the metadata changes made since Redis 7.0 to a command and its subcommands. */
  static void update(Command.Builder command) {
    update(command.name(), command);
    for (Command.Builder child : command.subcommands()) {
      update(command.name() + "|" + child.name(), child);
    }
  }

  private static void update(String fullName, Command.Builder command) {
    switch (fullName) {
      case "blmove", "blpop", "brpop", "brpoplpush", "bzpopmax", "bzpopmin", "wait", "waitaof" ->
          command.without(CommandFlag.NOSCRIPT);
      case "cluster|count-failure-reports",
          "cluster|info",
          "cluster|keyslot",
          "cluster|links",
          "cluster|myid",
          "cluster|myshardid",
          "cluster|nodes",
          "cluster|replicas",
          "cluster|shards",
          "cluster|slaves",
          "cluster|slots" ->
          command.flags(CommandFlag.LOADING);
      case "command|getkeys", "command|getkeysandflags" -> command.arity(-3);
      case "acl|deluser",
          "acl|save",
          "acl|setuser",
          "client|setinfo",
          "client|setname",
          "config|resetstat",
          "config|rewrite" ->
          command.onlyTips(ALL_NODES, "response_policy:all_succeeded");
      case "cluster|slot-stats" ->
          command
              .flags(CommandFlag.LOADING)
              .onlyTips(NONDETERMINISTIC, "request_policy:all_shards");
      case "cluster|syncslots" -> command.onlyTips(NONDETERMINISTIC);
      case "latency|reset" -> command.onlyTips(ALL_NODES, "response_policy:agg_sum");
      case "msetnx" -> command.onlyTips();
      case "randomkey" ->
          command.onlyTips("request_policy:all_shards", SPECIAL_RESPONSE, NONDETERMINISTIC);
      case "scan" -> command.onlyTips(NONDETERMINISTIC, "request_policy:special", SPECIAL_RESPONSE);
      default -> {}
    }
  }
}
