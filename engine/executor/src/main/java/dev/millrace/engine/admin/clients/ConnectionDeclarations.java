package dev.millrace.engine.admin.clients;

import static dev.millrace.engine.command.CommandFlag.ALLOW_BUSY;
import static dev.millrace.engine.command.CommandFlag.FAST;
import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.NOSCRIPT;
import static dev.millrace.engine.command.CommandFlag.NO_AUTH;
import static dev.millrace.engine.command.CommandFlag.STALE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Trait;

/** COMMAND metadata for the connection commands. */
final class ConnectionDeclarations {
  private ConnectionDeclarations() {}

  static Command.Builder ping() {
    return Command.named("ping")
        .traits(Trait.FOR_SENTINEL)
        .group("connection")
        .since("1.0.0")
        .arity(-1)
        .flags(FAST)
        .traits(Trait.SERVES_LISTENERS, Trait.TELLS_HEALTH)
        .categories("connection")
        .tips("request_policy:all_shards", "response_policy:all_succeeded")
        .summary("Returns PONG, or the argument.")
        .complexity("O(1)")
        .arguments(Argument.of("message", "string").optional());
  }

  static Command.Builder echo() {
    return Command.named("echo")
        .group("connection")
        .since("1.0.0")
        .arity(2)
        .flags(LOADING, STALE, FAST)
        .categories("connection")
        .summary("Returns its argument.")
        .complexity("O(1)")
        .arguments(Argument.of("message", "string"));
  }

  static Command.Builder hello() {
    return Command.named("hello")
        .traits(Trait.FOR_SENTINEL)
        .group("connection")
        .since("6.0.0")
        .arity(-1)
        .flags(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
        .categories("connection")
        .summary("Chooses the protocol version, and may authenticate and name the connection.")
        .complexity("O(1)")
        .arguments(
            Argument.block(
                    "arguments",
                    Argument.of("protover", "integer"),
                    Argument.block(
                            "username_password",
                            Argument.of("username", "string"),
                            Argument.of("password", "string"))
                        .after("AUTH")
                        .optional(),
                    Argument.of("clientname", "string").after("SETNAME").optional())
                .optional());
  }

  static Command.Builder auth() {
    return Command.named("auth")
        .traits(Trait.FOR_SENTINEL)
        .group("connection")
        .since("1.0.0")
        .arity(-2)
        .flags(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
        .categories("connection")
        .summary("Logs in with a password, as the default user or a named one.")
        .complexity("O(1)")
        .arguments(
            Argument.of("username", "string").since("6.0.0").optional(),
            Argument.of("password", "string"));
  }

  static Command.Builder select() {
    return Command.named("select")
        .group("connection")
        .since("1.0.0")
        .arity(2)
        .flags(LOADING, STALE, FAST)
        .categories("connection")
        .summary("Selects the connection's database.")
        .complexity("O(1)")
        .arguments(Argument.of("index", "integer"));
  }

  static Command.Builder quit() {
    return Command.named("quit")
        .traits(Trait.FOR_SENTINEL, Trait.UNSHOWN_BY_SENTINEL)
        .group("connection")
        .since("1.0.0")
        .arity(-1)
        .flags(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
        .traits(Trait.ENDS_TRANSACTION, Trait.NEVER_QUEUED, Trait.SERVES_LISTENERS)
        .categories("connection")
        .summary("Closes the connection after the reply.")
        .complexity("O(1)");
  }

  static Command.Builder reset() {
    return Command.named("reset")
        .group("connection")
        .since("6.2.0")
        .arity(1)
        .flags(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
        .traits(Trait.ENDS_TRANSACTION, Trait.NEVER_QUEUED, Trait.SERVES_LISTENERS)
        .categories("connection")
        .summary("Resets the connection to its initial state.")
        .complexity("O(1)");
  }
}
