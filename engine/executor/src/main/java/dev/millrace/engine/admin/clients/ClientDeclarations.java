package dev.millrace.engine.admin.clients;

import static dev.millrace.engine.command.CommandFlag.ADMIN;
import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.NOSCRIPT;
import static dev.millrace.engine.command.CommandFlag.STALE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Trait;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** COMMAND metadata for CLIENT and its subcommands. */
final class ClientDeclarations {
  private ClientDeclarations() {}

  static Command.Builder client() {
    return Command.named("client")
        .traits(Trait.FOR_SENTINEL)
        .group("connection")
        .since("2.4.0")
        .arity(-2)
        .summary("Groups the subcommands for client connections.")
        .complexity("Depends on the subcommand.");
  }

  static Command.Builder clientList() {
    return Command.named("list")
        .since("2.4.0")
        .arity(-2)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .tips("nondeterministic_output")
        .summary("Lists the connections.")
        .complexity("O(N) in the number of connections.")
        .arguments(
            Argument.oneOf(
                    "normal_master_replica_pubsub",
                    Argument.token("normal", "NORMAL"),
                    Argument.token("master", "MASTER"),
                    Argument.token("replica", "REPLICA"),
                    Argument.token("pubsub", "PUBSUB"))
                .after("TYPE")
                .since("5.0.0")
                .optional(),
            Argument.block("id", Argument.of("client-id", "integer").multiple())
                .after("ID")
                .since("6.2.0")
                .optional());
  }

  static Command.Builder clientTracking() {
    return Command.named("tracking")
        .since("6.0.0")
        .arity(-3)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Switches key tracking on or off.")
        .complexity("O(1)")
        .arguments(
            Argument.oneOf("status", Argument.token("on", "ON"), Argument.token("off", "OFF")),
            Argument.of("client-id", "integer").after("REDIRECT").optional(),
            new Argument(
                "prefix",
                "string",
                "PREFIX",
                -1,
                "",
                List.of("optional", "multiple", "multiple_token"),
                List.of()),
            Argument.token("bcast", "BCAST").optional(),
            Argument.token("optin", "OPTIN").optional(),
            Argument.token("optout", "OPTOUT").optional(),
            Argument.token("noloop", "NOLOOP").optional());
  }

  static Command.Builder clientUnblock() {
    return Command.named("unblock")
        .since("5.0.0")
        .arity(-3)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Unblocks a blocked client.")
        .complexity("O(1)")
        .arguments(
            Argument.of("client-id", "integer"),
            Argument.oneOf(
                    "timeout_error",
                    Argument.token("timeout", "TIMEOUT"),
                    Argument.token("error", "ERROR"))
                .optional());
  }

  static Command.Builder clientInfo() {
    return Command.named("info")
        .since("6.2.0")
        .arity(2)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .tips("nondeterministic_output")
        .summary("Describes this connection.")
        .complexity("O(1)");
  }

  static Command.Builder clientTrackinginfo() {
    return Command.named("trackinginfo")
        .since("6.2.0")
        .arity(2)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Returns how this connection tracks keys.")
        .complexity("O(1)");
  }

  static Command.Builder clientId() {
    return Command.named("id")
        .since("5.0.0")
        .arity(2)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Returns the ID of this connection.")
        .complexity("O(1)");
  }

  static Command.Builder clientCaching() {
    return Command.named("caching")
        .since("6.0.0")
        .arity(3)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Sets whether the keys of the next command are tracked.")
        .complexity("O(1)")
        .arguments(
            Argument.oneOf("mode", Argument.token("yes", "YES"), Argument.token("no", "NO")));
  }

  static Command.Builder clientKill() {
    return Command.named("kill")
        .since("2.4.0")
        .arity(-3)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Closes connections.")
        .complexity("O(N) in the number of connections.")
        .arguments(
            Argument.oneOf(
                "filter",
                Argument.of("ip:port", "string"),
                Argument.oneOf(
                        "new-format",
                        Argument.of("client-id", "integer").after("ID").since("2.8.12").optional(),
                        Argument.oneOf(
                                "normal_master_slave_pubsub",
                                Argument.token("normal", "NORMAL"),
                                Argument.token("master", "MASTER").since("3.2.0"),
                                Argument.token("slave", "SLAVE"),
                                Argument.token("replica", "REPLICA").since("5.0.0"),
                                Argument.token("pubsub", "PUBSUB"))
                            .after("TYPE")
                            .since("2.8.12")
                            .optional(),
                        Argument.of("username", "string").after("USER").optional(),
                        Argument.of("ip:port", "string").after("ADDR").optional(),
                        Argument.of("ip:port", "string").after("LADDR").since("6.2.0").optional(),
                        Argument.of("yes/no", "string").after("SKIPME").optional())
                    .multiple()));
  }

  /** The CLIENT KILL filters added after Redis 7.0. */
  static Argument[] laterKillFilters() {
    List<Argument> filters = new ArrayList<>();
    filters.add(filter("maxage", "integer"));
    filters.add(filter("idle", "integer"));
    filters.add(filter("not-id", "integer").multiple());
    for (String name : List.of("name", "flags", "lib-name", "lib-ver", "db", "capa", "ip")) {
      String type = name.equals("db") ? "integer" : "string";
      filters.add(filter(name, type));
      filters.add(filter("not-" + name, type));
    }
    for (String name : List.of("not-type", "not-user", "not-addr", "not-laddr")) {
      filters.add(filter(name, "string"));
    }
    return filters.toArray(Argument[]::new);
  }

  /**
   * The CLIENT LIST filters added after Redis 7.0. With these, CLIENT LIST accepts every CLIENT
   * KILL filter.
   */
  static Argument[] laterListFilters() {
    return Stream.concat(
            Stream.of("user", "addr", "laddr", "skipme").map(name -> filter(name, "string")),
            Stream.of(laterKillFilters()))
        .toArray(Argument[]::new);
  }

  private static Argument filter(String name, String type) {
    return Argument.of(name, type).after(name.toUpperCase(Locale.ROOT)).optional();
  }

  static Command.Builder clientPause() {
    return Command.named("pause")
        .since("2.9.50")
        .arity(-3)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Pauses commands for a given time.")
        .complexity("O(1)")
        .arguments(
            Argument.of("timeout", "integer"),
            Argument.oneOf("mode", Argument.token("write", "WRITE"), Argument.token("all", "ALL"))
                .since("6.2.0")
                .optional());
  }

  static Command.Builder clientHelp() {
    return Command.named("help")
        .since("5.0.0")
        .arity(2)
        .flags(LOADING, STALE)
        .categories("connection")
        .summary("Lists the subcommands.")
        .complexity("O(1)");
  }

  static Command.Builder clientUnpause() {
    return Command.named("unpause")
        .since("6.2.0")
        .arity(2)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Ends a pause.")
        .complexity("O(N) in the number of paused clients.");
  }

  static Command.Builder clientGetredir() {
    return Command.named("getredir")
        .since("6.0.0")
        .arity(2)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Returns the client that receives this connection's invalidations.")
        .complexity("O(1)");
  }

  static Command.Builder clientGetname() {
    return Command.named("getname")
        .since("2.6.9")
        .arity(2)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Returns the name of this connection.")
        .complexity("O(1)");
  }

  static Command.Builder clientSetname() {
    return Command.named("setname")
        .since("2.6.9")
        .arity(3)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Names this connection.")
        .complexity("O(1)")
        .arguments(Argument.of("connection-name", "string"));
  }

  static Command.Builder clientReply() {
    return Command.named("reply")
        .since("3.2.0")
        .arity(3)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Switches replies on or off.")
        .complexity("O(1)")
        .arguments(
            Argument.oneOf(
                "on_off_skip",
                Argument.token("on", "ON"),
                Argument.token("off", "OFF"),
                Argument.token("skip", "SKIP")));
  }

  static Command.Builder clientNoTouch() {
    return connectionCommand("no-touch", "7.2.0", 3)
        .summary("Sets whether this connection's commands update the LRU/LFU data of keys.")
        .arguments(
            Argument.oneOf("enabled", Argument.token("on", "ON"), Argument.token("off", "OFF")));
  }

  static Command.Builder clientSetinfo() {
    return connectionCommand("setinfo", "7.2.0", 4)
        .summary("Sets the name or version of this connection's client library.")
        .arguments(
            Argument.oneOf(
                "attr",
                Argument.of("libname", "string").after("LIB-NAME"),
                Argument.of("libver", "string").after("LIB-VER")));
  }

  static Command.Builder clientCapa() {
    return connectionCommand("capa", "8.0.0", -3)
        .summary("Declares the client's capabilities.")
        .arguments(Argument.of("capability", "string").multiple());
  }

  private static Command.Builder connectionCommand(String name, String since, int arity) {
    return Command.named(name)
        .since(since)
        .arity(arity)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .complexity("O(1)");
  }

  static Command.Builder clientNoEvict() {
    return Command.named("no-evict")
        .since("7.0.0")
        .arity(3)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Exempts this connection from client eviction.")
        .complexity("O(1)")
        .arguments(
            Argument.oneOf("enabled", Argument.token("on", "ON"), Argument.token("off", "OFF")));
  }

  static Command.Builder clientImportSource() {
    return Command.named("import-source")
        .since("8.1.0")
        .arity(3)
        .flags(NOSCRIPT, LOADING, STALE)
        .categories("connection")
        .summary("Marks the connection as the source of an import, which requires import mode.")
        .complexity("O(1)")
        .arguments(
            Argument.oneOf("enabled", Argument.token("on", "ON"), Argument.token("off", "OFF")));
  }
}
