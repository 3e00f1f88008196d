package dev.millrace.bench.replication;

import dev.millrace.bench.servers.Contender;
import java.io.IOException;
import java.io.PrintStream;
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
        .addSubcommand(new Apply(millrace, out))
        .addSubcommand(new SustainedPeak(millrace, out))
        .addSubcommand(new Race(millrace, out))
        .addSubcommand(new Delay(millrace, out))
        .addSubcommand(new NewReplica(millrace, out))
        .addSubcommand(new FullSyncLoop(millrace, out))
        .addSubcommand(new CompressedLinks(millrace, out))
        .addSubcommand(new CompressionCost(millrace, out))
        .addSubcommand(new RetainedHistory(millrace, out))
        .addSubcommand(new Outage(millrace, out))
        .addSubcommand(new SlotMove(millrace, out))
        .addSubcommand(new SlowVolume(millrace, out))
        .addSubcommand(new Snapshot(millrace, out))
        .addSubcommand(new StreamTransfer(millrace, out))
        .addSubcommand(new Agreement(millrace, out))
        .addSubcommand(new Followers(millrace, out))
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
