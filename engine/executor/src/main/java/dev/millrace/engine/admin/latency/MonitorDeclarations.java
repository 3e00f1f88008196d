package dev.millrace.engine.admin.latency;

import static dev.millrace.engine.command.CommandFlag.ADMIN;
import static dev.millrace.engine.command.CommandFlag.LOADING;
import static dev.millrace.engine.command.CommandFlag.NOSCRIPT;
import static dev.millrace.engine.command.CommandFlag.READONLY;
import static dev.millrace.engine.command.CommandFlag.STALE;

import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Command;

/** COMMAND metadata for SLOWLOG, LATENCY and MEMORY. */
public final class MonitorDeclarations {
  private MonitorDeclarations() {}

  static Command.Builder slowlog() {
    return Command.named("slowlog")
        .group("server")
        .since("2.2.12")
        .arity(-2)
        .summary("Groups the slow log subcommands.")
        .complexity("Depends on the subcommand.");
  }

  static Command.Builder slowlogReset() {
    return Command.named("reset")
        .since("2.2.12")
        .arity(2)
        .flags(ADMIN, LOADING, STALE)
        .tips("request_policy:all_nodes", "response_policy:all_succeeded")
        .summary("Empties the slow log.")
        .complexity("O(N) in the number of entries.");
  }

  static Command.Builder slowlogLen() {
    return Command.named("len")
        .since("2.2.12")
        .arity(2)
        .flags(ADMIN, LOADING, STALE)
        .tips("request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output")
        .summary("Counts the entries of the slow log.")
        .complexity("O(1)");
  }

  static Command.Builder slowlogHelp() {
    return Command.named("help")
        .since("6.2.0")
        .arity(2)
        .flags(LOADING, STALE)
        .summary("Lists the subcommands.")
        .complexity("O(1)");
  }

  static Command.Builder slowlogGet() {
    return slowlogEntries().arguments(Argument.of("count", "integer").optional());
  }

  /**
   * Declares the GET subcommand shared by SLOWLOG and COMMANDLOG. The caller adds the arguments,
   * because they differ.
   */
  static Command.Builder slowlogEntries() {
    return Command.named("get")
        .since("2.2.12")
        .arity(-2)
        .flags(ADMIN, LOADING, STALE)
        .tips("request_policy:all_nodes", "nondeterministic_output")
        .summary("Returns the newest entries of the slow log.")
        .complexity("O(N) in the number of entries returned.");
  }

  static Command.Builder latency() {
    return Command.named("latency")
        .group("server")
        .since("2.8.13")
        .arity(-2)
        .summary("Groups the subcommands for latency.")
        .complexity("Depends on the subcommand.");
  }

  static Command.Builder latencyReset() {
    return Command.named("reset")
        .since("2.8.13")
        .arity(-2)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .tips("request_policy:all_nodes", "response_policy:all_succeeded")
        .summary("Clears the samples of events.")
        .complexity("O(1)")
        .arguments(Argument.of("event", "string").optional().multiple());
  }

  static Command.Builder latencyGraph() {
    return Command.named("graph")
        .since("2.8.13")
        .arity(3)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
        .summary("Draws the samples of an event as an ASCII graph.")
        .complexity("O(1)")
        .arguments(Argument.of("event", "string"));
  }

  static Command.Builder latencyHistory() {
    return Command.named("history")
        .since("2.8.13")
        .arity(3)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
        .summary("Returns the samples of an event.")
        .complexity("O(1)")
        .arguments(Argument.of("event", "string"));
  }

  static Command.Builder latencyDoctor() {
    return Command.named("doctor")
        .since("2.8.13")
        .arity(2)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
        .summary("Summarizes the recorded latency events in words.")
        .complexity("O(1)");
  }

  static Command.Builder latencyHelp() {
    return Command.named("help")
        .since("2.8.13")
        .arity(2)
        .flags(LOADING, STALE)
        .summary("Lists the subcommands.")
        .complexity("O(1)");
  }

  static Command.Builder latencyHistogram() {
    return Command.named("histogram")
        .since("7.0.0")
        .arity(-2)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
        .summary("Returns cumulative histograms of command latency.")
        .complexity("O(N) in the number of commands asked for.")
        .arguments(Argument.of("command", "string").optional().multiple());
  }

  static Command.Builder latencyLatest() {
    return Command.named("latest")
        .since("2.8.13")
        .arity(2)
        .flags(ADMIN, NOSCRIPT, LOADING, STALE)
        .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
        .summary("Returns the last sample of each event.")
        .complexity("O(1)");
  }

  public static Command.Builder memory() {
    return Command.named("memory")
        .group("server")
        .since("4.0.0")
        .arity(-2)
        .summary("Groups the subcommands for memory.")
        .complexity("Depends on the subcommand.");
  }

  public static Command.Builder memoryMallocStats() {
    return Command.named("malloc-stats")
        .since("4.0.0")
        .arity(2)
        .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
        .summary("Describes the slab allocator and the Java heap.")
        .complexity("O(1)");
  }

  public static Command.Builder memoryDoctor() {
    return Command.named("doctor")
        .since("4.0.0")
        .arity(2)
        .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
        .summary("Returns a human-readable memory report.")
        .complexity("O(1)");
  }

  public static Command.Builder memoryHelp() {
    return Command.named("help")
        .since("4.0.0")
        .arity(2)
        .flags(LOADING, STALE)
        .summary("Lists the subcommands.")
        .complexity("O(1)");
  }

  public static Command.Builder memoryStats() {
    return Command.named("stats")
        .since("4.0.0")
        .arity(2)
        .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
        .summary("Returns a breakdown of memory usage.")
        .complexity("O(1)");
  }

  public static Command.Builder memoryPurge() {
    return Command.named("purge")
        .since("4.0.0")
        .arity(2)
        .tips("request_policy:all_shards", "response_policy:all_succeeded")
        .summary("Returns free memory to the operating system.")
        .complexity("O(N) in the free memory held.");
  }

  public static Command.Builder memoryUsage() {
    return Command.named("usage")
        .since("4.0.0")
        .arity(-3)
        .flags(READONLY)
        .keys(2, 2, 1, "RO")
        .summary("Returns the memory used by a key, in bytes.")
        .complexity("O(N) in the number of samples.")
        .arguments(
            Argument.key("key"), Argument.of("count", "integer").after("SAMPLES").optional());
  }
}
