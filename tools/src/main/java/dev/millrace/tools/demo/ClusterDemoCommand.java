package dev.millrace.tools.demo;

import dev.millrace.tools.terminal.Screen;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * {@code millrace cluster-demo}. Exits with 0 if every acknowledged write survived, otherwise with
 * 1.
 */
@Command(
    name = "cluster-demo",
    description = {
      "Show a six-node cluster serving clients through a slot migration and a failover.",
      "Clients write continuously and count the acknowledged writes; at the end none may be"
          + " missing. Everything runs in a temporary directory."
    },
    mixinStandardHelpOptions = true)
public final class ClusterDemoCommand implements Callable<Integer> {
  private static final int FAILED = 1;
  private final PrintWriter out;
  private final boolean terminal;

  @Option(
      names = "--dataset-mb",
      paramLabel = "MB",
      description = "Size of the dataset in 10^6 bytes (default: ${DEFAULT-VALUE}).")
  private int datasetMegabytes = 200;

  @Option(
      names = "--slots",
      paramLabel = "N",
      description = "Number of slots to migrate, out of 16384 (default: ${DEFAULT-VALUE}).")
  private int slots = 2000;

  @Option(
      names = "--calm-seconds",
      paramLabel = "N",
      description =
          "How long to measure the clients before the migration (default: ${DEFAULT-VALUE}).")
  private int baselineSeconds = 4;

  @Mixin private DemoDirectoryOptions place = new DemoDirectoryOptions();

  @CommandLine.Spec private CommandLine.Model.@Nullable CommandSpec spec;

  /** Creates a demo that prints to {@code out}, redrawing progress bars in place on a terminal. */
  public ClusterDemoCommand(PrintWriter out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    requireBetween("--dataset-mb", datasetMegabytes, 1, 100_000);
    requireBetween("--slots", slots, 1, DemoCluster.SLOTS_OF_FIRST);
    requireBetween("--calm-seconds", baselineSeconds, 1, 3600);
    long bytes = datasetMegabytes * 1_000_000L;
    try (DemoDirectory directory = place.open(ClusterDemo.diskBytes(bytes))) {
      Screen screen = new Screen(out, terminal);
      boolean passed = new ClusterDemo(screen, directory, bytes, slots, baselineSeconds).run();
      if (place.isKept()) {
        screen.println("");
        screen.println("The files are in " + directory.path());
      }
      return passed ? CommandLine.ExitCode.OK : FAILED;
    }
  }

  private void requireBetween(String option, int value, int min, int max) {
    if ((value < min || value > max) && spec != null) {
      throw new ParameterException(
          spec.commandLine(), option + " must be between " + min + " and " + max);
    }
  }
}
