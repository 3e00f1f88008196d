package dev.millrace.bench;

import dev.millrace.bench.applications.ApplicationsRun;
import dev.millrace.bench.commands.CommandsRun;
import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.latency.LatencyCommand;
import dev.millrace.bench.latency.SentinelQuota;
import dev.millrace.bench.replication.ReplicationRuns;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.sidebyside.Allocation;
import dev.millrace.bench.sidebyside.CollectionMemory;
import dev.millrace.bench.sidebyside.JsonBesideStrings;
import dev.millrace.bench.sidebyside.SideBySide;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.RunLast;

/** The main class of the scripts in {@code bench/}. Its first argument is the script's name. */
public final class Scripts {
  private Scripts() {}

  public static void main(String[] arguments) throws IOException {
    System.exit(
        execute(
            Contender.millrace(),
            List.of(arguments),
            new PrintWriter(System.out, true, StandardCharsets.UTF_8),
            new PrintWriter(System.err, true, StandardCharsets.UTF_8)));
  }

  /** Runs a benchmark with the given build as Millrace, and returns its exit status. */
  static int execute(Contender checkout, List<String> arguments, PrintWriter out, PrintWriter err) {
    List<String> options = new ArrayList<>(arguments);
    Object command =
        switch (options.removeFirst()) {
          case "allocation" -> new Allocation();
          case "applications" -> new ApplicationsRun();
          case "cold-copies" -> new ColdCopies();
          case "commands" -> new CommandsRun();
          case "json" -> new JsonBesideStrings();
          case "latency" -> LatencyCommand.takeMode(options);
          case "memory" -> new CollectionMemory();
          case "replication" -> ReplicationRuns.all();
          case "sentinel-quota" -> new SentinelQuota(checkout);
          case "side-by-side" -> new SideBySide();
          default -> throw new IllegalArgumentException("no script " + arguments.getFirst());
        };
    return new CommandLine(command)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setOut(out)
        .setErr(err)
        .setExecutionStrategy(parsed -> {
          if (parsed.asCommandLineList().getLast().getCommand() instanceof ComparisonCommand run) {
            run.setCheckout(checkout);
          }
          return new RunLast().execute(parsed);
        })
        .execute(options.toArray(String[]::new));
  }
}
