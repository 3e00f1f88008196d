package dev.millrace.engine.command;

/**
 * Updates the metadata of Redis 7.0 commands to match later Redis versions. This includes the
 * command tips, which cluster clients use for routing.
 *
 * <p>Later versions also put WAIT in the ACL category {@code blocking}, and flag SUBSCRIBE as
 * {@code denyoom}. These two changes are omitted, because they would reject calls that 7.0 accepts.
 *
 * <p>Stateless.
 */
final class LaterDeclarations {
  private static final String ALL_NODES = "request_policy:all_nodes";
  private static final String SPECIAL_RESPONSE = "response_policy:special";
  private static final String NONDETERMINISTIC = "nondeterministic_output";

  private LaterDeclarations() {}

  /** Updates a command's declaration and those of its subcommands. */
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
