package dev.millrace.bench.replication;

import dev.millrace.bench.servers.Contender;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParseResult;

/**
 * The {@code bench/replication} command. It benchmarks Millrace and Redis in turn, each as a master
 * with a replica, and prints one table for both.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "bench/replication",
    mixinStandardHelpOptions = true,
    description = "Measure replication and snapshots on Millrace and on Redis.")
public final class ReplicationRuns {
  private ReplicationRuns() {}

  /** Runs the benchmark named by the arguments. */
  public static void main(String[] arguments) throws IOException {
    System.exit(commandLine(Contender.millrace(), System.out).execute(arguments));
  }

  /** Builds the command for the given Millrace build. Tables are printed to {@code out}. */
  static CommandLine commandLine(Contender millrace, PrintStream out) {
    return new CommandLine(new ReplicationRuns())
        .addSubcommand(new Apply(millrace))
        .addSubcommand(new SustainedPeak(millrace))
        .addSubcommand(new CatchUp(millrace))
        .addSubcommand(new Race(millrace))
        .addSubcommand(new Delay(millrace))
        .addSubcommand(new NewReplica(millrace))
        .addSubcommand(new FullSyncLoop(millrace))
        .addSubcommand(new CompressedLinks(millrace))
        .addSubcommand(new CompressionCost(millrace))
        .addSubcommand(new RetainedHistory(millrace))
        .addSubcommand(new Outage(millrace))
        .addSubcommand(new SlotMove(millrace))
        .addSubcommand(new SlowVolume(millrace))
        .addSubcommand(new Snapshot(millrace))
        .addSubcommand(new StreamTransfer(millrace))
        .addSubcommand(new Agreement(millrace))
        .addSubcommand(new Followers(millrace))
        .setOut(new PrintWriter(out, true, StandardCharsets.UTF_8))
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setExecutionExceptionHandler(ReplicationRuns::explain);
  }

  /** Prints a plain message for I/O failures; only programming errors get a stack trace. */
  private static int explain(Exception failure, CommandLine run, ParseResult parsed)
      throws Exception {
    if (!(failure instanceof IOException)) {
      throw failure;
    }
    run.getErr().println(run.getCommandSpec().qualifiedName() + ": " + failure.getMessage());
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      run.getErr().println("  caused by " + cause);
    }
    return CommandLine.ExitCode.SOFTWARE;
  }
}
