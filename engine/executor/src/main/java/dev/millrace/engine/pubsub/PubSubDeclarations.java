package dev.millrace.engine.pubsub;

import static dev.millrace.engine.command.CommandFlag.ADMIN;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.MAY_REPLICATE;
import static dev.millrace.engine.command.CommandFlag.NOSCRIPT;
import static dev.millrace.engine.command.CommandFlag.PUBSUB;
import static dev.millrace.engine.command.CommandFlag.STALE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Trait;

/** COMMAND metadata for the Pub/Sub commands and MONITOR. */
final class PubSubDeclarations {
  private PubSubDeclarations() {}

  static Command.Builder subscribe() {
    return Command.named("subscribe")
        .traits(Trait.FOR_SENTINEL)
        .group("pubsub")
        .since("2.0.0")
        .arity(-2)
        .flags(PUBSUB, NOSCRIPT, LOADING, STALE)
        .traits(Trait.SERVES_LISTENERS)
        .summary("Subscribes to channels.")
        .complexity("O(N) in the number of channels.")
        .arguments(Argument.of("channel", "string").multiple());
  }

  static Command.Builder unsubscribe() {
    return Command.named("unsubscribe")
        .traits(Trait.FOR_SENTINEL)
        .group("pubsub")
        .since("2.0.0")
        .arity(-1)
        .flags(PUBSUB, NOSCRIPT, LOADING, STALE)
        .traits(Trait.SERVES_LISTENERS)
        .summary("Unsubscribes from channels.")
        .complexity("O(N) in the number of channels.")
        .arguments(Argument.of("channel", "string").optional().multiple());
  }

  static Command.Builder psubscribe() {
    return Command.named("psubscribe")
        .traits(Trait.FOR_SENTINEL)
        .group("pubsub")
        .since("2.0.0")
        .arity(-2)
        .flags(PUBSUB, NOSCRIPT, LOADING, STALE)
        .traits(Trait.SERVES_LISTENERS)
        .summary("Subscribes to the channels that match patterns.")
        .complexity("O(N) in the number of patterns.")
        .arguments(Argument.block("pattern", Argument.of("pattern", "pattern")).multiple());
  }

  static Command.Builder punsubscribe() {
    return Command.named("punsubscribe")
        .traits(Trait.FOR_SENTINEL)
        .group("pubsub")
        .since("2.0.0")
        .arity(-1)
        .flags(PUBSUB, NOSCRIPT, LOADING, STALE)
        .traits(Trait.SERVES_LISTENERS)
        .summary("Unsubscribes from patterns.")
        .complexity("O(N) in the number of patterns.")
        .arguments(Argument.of("pattern", "pattern").optional().multiple());
  }

  static Command.Builder ssubscribe() {
    return Command.named("ssubscribe")
        .group("pubsub")
        .since("7.0.0")
        .arity(-2)
        .flags(PUBSUB, NOSCRIPT, LOADING, STALE)
        .traits(Trait.SERVES_LISTENERS)
        .keys(1, -1, 1, "not_key")
        .summary("Subscribes to shard channels.")
        .complexity("O(N) in the number of channels.")
        .arguments(Argument.of("shardchannel", "string").multiple());
  }

  static Command.Builder sunsubscribe() {
    return Command.named("sunsubscribe")
        .group("pubsub")
        .since("7.0.0")
        .arity(-1)
        .flags(PUBSUB, NOSCRIPT, LOADING, STALE)
        .traits(Trait.SERVES_LISTENERS)
        .keys(1, -1, 1, "not_key")
        .summary("Unsubscribes from shard channels.")
        .complexity("O(N) in the number of channels.")
        .arguments(Argument.of("shardchannel", "string").optional().multiple());
  }

  static Command.Builder publish() {
    return Command.named("publish")
        .traits(Trait.HEARD_ONCE)
        .group("pubsub")
        .since("2.0.0")
        .arity(3)
        .flags(PUBSUB, LOADING, STALE, FAST, MAY_REPLICATE)
        .summary("Delivers a message to the subscribers of a channel.")
        .complexity("O(N+M) with N subscribers and M patterns.")
        .arguments(Argument.of("channel", "string"), Argument.of("message", "string"));
  }

  static Command.Builder spublish() {
    return Command.named("spublish")
        .traits(Trait.HEARD_ONCE)
        .group("pubsub")
        .since("7.0.0")
        .arity(3)
        .flags(PUBSUB, LOADING, STALE, FAST, MAY_REPLICATE)
        .keys(1, 1, 1, "not_key")
        .summary("Delivers a message to the subscribers of a shard channel.")
        .complexity("O(N) in the number of subscribers.")
        .arguments(Argument.of("shardchannel", "string"), Argument.of("message", "string"));
  }

  static Command.Builder pubsub() {
    return Command.named("pubsub")
        .group("pubsub")
        .since("2.8.0")
        .arity(-2)
        .summary("Groups the subcommands that inspect Pub/Sub.")
        .complexity("Depends on the subcommand.");
  }

  static Command.Builder channels() {
    return Command.named("channels")
        .since("2.8.0")
        .arity(-2)
        .flags(PUBSUB, LOADING, STALE)
        .summary("Lists the channels that have subscribers.")
        .complexity("O(N) in the number of channels.")
        .arguments(Argument.of("pattern", "pattern").optional());
  }

  static Command.Builder numsub() {
    return Command.named("numsub")
        .since("2.8.0")
        .arity(-2)
        .flags(PUBSUB, LOADING, STALE)
        .summary("Counts the subscribers of channels.")
        .complexity("O(N) in the number of channels asked for.")
        .arguments(Argument.of("channel", "string").optional().multiple());
  }

  static Command.Builder numpat() {
    return Command.named("numpat")
        .since("2.8.0")
        .arity(2)
        .flags(PUBSUB, LOADING, STALE)
        .summary("Counts the patterns that have subscribers.")
        .complexity("O(1)");
  }

  static Command.Builder shardchannels() {
    return Command.named("shardchannels")
        .since("7.0.0")
        .arity(-2)
        .flags(PUBSUB, LOADING, STALE)
        .summary("Lists the shard channels that have subscribers.")
        .complexity("O(N) in the number of channels.")
        .arguments(Argument.of("pattern", "pattern").optional());
  }

  static Command.Builder shardnumsub() {
    return Command.named("shardnumsub")
        .since("7.0.0")
        .arity(-2)
        .flags(PUBSUB, LOADING, STALE)
        .summary("Counts the subscribers of shard channels.")
        .complexity("O(N) in the number of channels asked for.")
        .arguments(Argument.of("shardchannel", "string").optional().multiple());
  }

  static Command.Builder help() {
    return Command.named("help")
        .since("6.2.0")
        .arity(2)
        .flags(LOADING, STALE)
        .summary("Lists the subcommands.")
        .complexity("O(1)");
  }

  static Command.Builder monitor() {
    return Command.named("monitor")
        .group("server")
        .since("1.0.0")
        .arity(1)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .summary("Shows every command the server runs, as it runs.");
  }
}
