package dev.millrace.bench.replication;

import dev.millrace.bench.servers.Contender;
import java.io.IOException;
import java.io.PrintStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParseResult;

/**
 * The command line of {@code bench/replication}: runs of a master and a stock replica, Millrace and
 * Redis one after the other, and one table for both.
 *
 * <p>Owned by: the main thread.
 */
@Command(
    name = "bench/replication",
    mixinStandardHelpOptions = true,
    description = "Measure replication and snapshots on Millrace and on Redis.")
public final class ReplicationRuns {
  private ReplicationRuns() {}

  /** Does one run. */
  public static void main(String[] arguments) throws IOException {
    System.exit(commandLine(Contender.millrace(), System.out).execute(arguments));
  }

  /** The command line with this Millrace as contender, tables written there. */
  static CommandLine commandLine(Contender millrace, PrintStream out) {
    return new CommandLine(new ReplicationRuns())
        .addSubcommand(new Apply(millrace, out))
        .addSubcommand(new Complaint(millrace, out))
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

  /** A run that cannot be done says why; only a programming error gets a stack trace. */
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
