package dev.millrace.tools.demo;

import dev.millrace.tools.terminal.Screen;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * {@code millrace demo}. Exits with 0 if the replica caught up from the AOF without a full sync and
 * its dataset equals the master's. Otherwise exits with 1, including when the given redis-server is
 * unusable.
 */
@Command(
    name = "demo",
    description = {
      "Show a replica catching up from the AOF on disk.",
      "The replica is disconnected while far more is written than the"
          + " in-memory backlog holds. It reconnects and needs no full sync. Everything runs in a"
          + " temporary directory."
    },
    mixinStandardHelpOptions = true)
public final class DemoCommand implements Callable<Integer> {
  private static final int FAILED = 1;
  private final PrintWriter out;
  private final boolean terminal;

  @Option(
      names = "--dataset-mb",
      paramLabel = "MB",
      description = "Size of the dataset in 10^6 bytes (default: 200, or 50 with --base-first).")
  private @Nullable Integer givenDatasetMegabytes;

  @Option(
      names = "--missed-mb",
      paramLabel = "MB",
      description = "Amount written while the replica is disconnected (default: ${DEFAULT-VALUE}).")
  private int missedMegabytes = 300;

  @Option(
      names = "--segment-mb",
      paramLabel = "MB",
      description = "aof-segment-size of the master, in 2^20 bytes (default: ${DEFAULT-VALUE}).")
  private int segmentMegabytes = 64;

  @Option(
      names = "--write-rate",
      paramLabel = "N",
      description = "Writes per second while the replica catches up (default: ${DEFAULT-VALUE}).")
  private int writesPerSecond = 2000;

  @Option(
      names = "--calm-seconds",
      paramLabel = "N",
      description =
          "How long to measure the writer before the replica reconnects (default:"
              + " ${DEFAULT-VALUE}).")
  private int baselineSeconds = 4;

  @Option(
      names = "--transfer-rate-mb",
      paramLabel = "MB",
      description =
          "repl-transfer-max-rate of the master, in 2^20 bytes per second; 0 means unlimited"
              + " (default: ${DEFAULT-VALUE}).")
  private int transferMegabytes;

  @Option(
      names = "--compress",
      description =
          "Compress the link with zstd. The replica is then a Millrace, and the values are JSON.")
  private boolean compress;

  @Option(
      names = "--relay",
      description =
          "Run master and replica on a stock redis-server (from the PATH, or --redis-server), with Millrace as a relay between them.")
  private boolean relay;

  @Option(
      names = "--base-first",
      description =
          "Show a long outage behind a link of 200 Mbit/s: the replica loads the master's base and is"
              + " current, and then fetches the writes that it has missed.")
  private boolean baseFirst;

  @Mixin private DemoDirectoryOptions place = new DemoDirectoryOptions();

  @Option(
      names = "--redis-server",
      paramLabel = "PATH",
      description = "A stock redis-server to run as the replica, instead of a second Millrace.")
  private @Nullable Path redisServer;

  @CommandLine.Spec private CommandLine.Model.@Nullable CommandSpec spec;

  /** Creates a demo that prints to {@code out}, redrawing progress bars in place on a terminal. */
  public DemoCommand(PrintWriter out, boolean terminal) {

    this.out = out;
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    int datasetMegabytes = Objects.requireNonNullElse(givenDatasetMegabytes, baseFirst ? 50 : 200);
    requirePositive("--dataset-mb", datasetMegabytes);
    requirePositive("--missed-mb", missedMegabytes);
    requirePositive("--segment-mb", segmentMegabytes);
    requirePositive("--write-rate", writesPerSecond);
    requirePositive("--calm-seconds", baselineSeconds);
    if (transferMegabytes < 0 && spec != null) {
      throw new ParameterException(spec.commandLine(), "--transfer-rate-mb must be at least 0");
    }
    if (relay && redisServer == null) {
      redisServer = Path.of("redis-server");
    }
    if ((compress || baseFirst) && redisServer != null && spec != null) {
      throw new ParameterException(
          spec.commandLine(),
          (compress ? "--compress" : "--base-first")
              + " and "
              + (relay ? "--relay" : "--redis-server")
              + " exclude each other");
    }
    // The master decides by its default rule, which gives a shorter outage a plain partial resync.
    long missedMin = Math.max(70, 3L * datasetMegabytes);
    if (baseFirst && missedMegabytes < missedMin && spec != null) {
      throw new ParameterException(
          spec.commandLine(), "--base-first needs a --missed-mb of at least " + missedMin);
    }

    Demo.Sizes sizes =
        new Demo.Sizes(
            datasetMegabytes * 1_000_000L,
            missedMegabytes * 1_000_000L,
            segmentMegabytes * (1L << 20),
            writesPerSecond,
            baselineSeconds,
            transferMegabytes * (1L << 20));
    ReplicaProgram program =
        new ReplicaProgram(
            redisServer == null ? null : StockRedis.at(redisServer), compress, relay, baseFirst);
    try (DemoDirectory directory = place.open(sizes.diskBytes(baseFirst))) {
      Screen screen = new Screen(out, terminal);
      boolean passed =
          new Demo(screen, directory, program, Processors.ofThisProcess(), sizes, place.isKept())
              .run();
      return passed ? CommandLine.ExitCode.OK : FAILED;
    }
  }

  private void requirePositive(String option, int value) {
    if (value < 1 && spec != null) {
      throw new ParameterException(spec.commandLine(), option + " must be at least 1");
    }
  }
}
