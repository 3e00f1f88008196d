package dev.millrace.bench.latency;

import static dev.millrace.bench.comparison.Markdown.format;
import static dev.millrace.bench.servers.Time.nanos;

import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.MachineOptions;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.load.NativeLoad;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.servers.Contender;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class of the {@code bench/latency} modes: common options and server startup. */
@SuppressWarnings("NullAway.Init") // picocli initializes the mixin
public abstract sealed class LatencyCommand extends ComparisonCommand
    permits Curve, FirstSeconds, Peak {
  static final int CONNECTIONS = 50;

  @Mixin MachineOptions machine;

  @Option(names = "--busy-core", description = "Run a busy loop on this core, after the warm-up.")
  private @Nullable Integer busyCore;

  @Option(
      names = "--cpu-quota",
      paramLabel = "CORES",
      description = "Limit the CPU time of each server by a cgroup of its own. Usually needs root.")
  private @Nullable Double quotaCores;

  @Option(
      names = "--warmup-seconds",
      description =
          "Each stage of a JVM's warm-up goes on until its JIT compiler is idle, for at most this"
              + " long; 0 disables the warm-up.")
  private double warmupSeconds = 10;

  @Option(names = "--seed", description = "Seed of the servers' order, the arrivals and the keys.")
  long seed = 2026;

  /** How the generator does its I/O, for the report. */
  String generatorIo = "none";

  LatencyCommand() {
    super("millrace", "epoll", "redis8", "valkey9");
  }

  /** Removes a first argument of {@code peak} or {@code first}, and returns the mode to run. */
  public static LatencyCommand takeMode(List<String> arguments) {
    if (arguments.isEmpty() || !arguments.getFirst().matches("peak|first")) {
      return new Curve();
    }
    return arguments.removeFirst().equals("peak") ? new Peak() : new FirstSeconds();
  }

  @Override
  protected void readOptions() {
    require(quotaCores == null || quotaCores >= 0.01, "--cpu-quota must be at least 0.01");
  }

  abstract void measure(LoadGenerator generator) throws IOException, InterruptedException;

  @Override
  protected void measure() throws IOException, InterruptedException {
    try (LoadGenerator generator = machine.generator(false)) {
      machine.pinThisProcess();
      measure(generator);
    }
  }

  long warmupNanos() {
    return nanos(warmupSeconds);
  }

  /**
   * Starts a server, fills it and connects its clients.
   *
   * @param required the directives that this benchmark needs. The user can override them with
   *     {@code --all}
   * @param resources takes ownership of the server and the clients
   */
  Entrant startEntrant(
      Contender contender,
      List<String> required,
      LoadGenerator generator,
      Traffic traffic,
      int keys,
      Resources resources)
      throws IOException, InterruptedException {
    progress.println("starting " + contender.title());
    List<String> prefix = new ArrayList<>(machine.serverPrefix());
    if (quotaCores != null) {
      prefix.addAll(
          resources.add(new CpuQuota(CpuQuota.Parent.ofThisProcess(), quotaCores)).prefix());
    }

    RunningServer server = new RunningServer(contender, prefix, required, resources);
    try {
      server.fill(generator, keys, traffic.valueBytes());
      Path keyFile = generator.drawKeys(keys, KeyDraw.uniform(keys, new SplittableRandom(seed)));
      NativeLoad load = generator.connect(server.plainPort(), traffic, keyFile);
      generatorIo = load.title();
      return resources.add(new Entrant(server, load));
    } catch (IOException e) {
      throw server.explain(e);
    }
  }

  void startBusyLoop(Resources resources) throws IOException {
    if (busyCore != null) {
      resources.add(new BusyLoop(busyCore));
    }
  }

  /**
   * Describes the test conditions as Markdown list items: CPU limits, reference servers, machine
   * and seed.
   */
  String describeConditions() {
    return (busyCore == null ? "" : format("- A busy loop runs on core %d.\n", busyCore))
        + (quotaCores == null
            ? ""
            : format("- CPU quota of each server, in cores: %s.\n", quotaCores))
        + format(
            "- Peers: %s.\n- %s; load by %s; seed: %d.\n",
            String.join(", ", lineup.peerTitles()), machine.describe(), generatorIo, seed);
  }
}
