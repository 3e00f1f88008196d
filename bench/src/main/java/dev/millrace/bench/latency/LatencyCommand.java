package dev.millrace.bench.latency;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.MachineOptions;
import dev.millrace.bench.comparison.Reports;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.LoadGenerator;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.servers.Contender;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Base class of the {@code bench/latency} modes: common options and server startup. */
@SuppressWarnings("NullAway.Init") // picocli initializes the mixin
public abstract sealed class LatencyCommand extends ComparisonCommand
    permits Curve, FirstSeconds, Peak {
  static final int CONNECTIONS = 50;

  private static final List<String> CONTENDERS = List.of("millrace", "epoll", "redis8", "valkey9");

  @Mixin MachineOptions machine;

  @Option(
      names = "--all",
      paramLabel = "DIRECTIVE=VALUE",
      description = "A directive for all servers, such as appendonly=yes. Repeatable.")
  private Map<String, String> directives = new LinkedHashMap<>();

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

  @Option(names = "--out", description = "Also write the tables to this file.")
  private @Nullable Path out;

  private String generatorIo = "none";

  LatencyCommand(Contender checkout) {
    super(checkout, CONTENDERS);
  }

  /**
   * Runs the benchmark. A first argument of {@code peak} or {@code first} selects that mode; the
   * default mode is {@link Curve}.
   */
  public static void main(String[] arguments) throws IOException {
    System.exit(
        execute(
            Contender.millrace(),
            List.of(arguments),
            new PrintWriter(System.out, true, StandardCharsets.UTF_8),
            new PrintWriter(System.err, true, StandardCharsets.UTF_8)));
  }

  static int execute(Contender checkout, List<String> arguments, PrintWriter out, PrintWriter err) {
    LatencyCommand command =
        switch (arguments.isEmpty() ? "" : arguments.getFirst()) {
          case "peak" -> new Peak(checkout);
          case "first" -> new FirstSeconds(checkout);
          default -> new Curve(checkout);
        };
    return new CommandLine(command)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setOut(out)
        .setErr(err)
        .execute(arguments.stream().skip(command instanceof Curve ? 0 : 1).toArray(String[]::new));
  }

  @Override
  protected void readOptions() {
    require(quotaCores == null || quotaCores >= 0.01, "--cpu-quota must be at least 0.01");
    Reports.requireDirectoryOf("--out", out);
  }

  abstract void measure(LoadGenerator generator) throws IOException, InterruptedException;

  @Override
  protected void measure() throws IOException, InterruptedException {
    try (LoadGenerator generator = machine.generator(false)) {
      machine.pinThisProcess();
      measure(generator);
    }
  }

  @Override
  protected void save(String markdown) throws IOException {
    if (out != null) {
      Files.writeString(out, markdown);
    }
  }

  static long nanos(double seconds) {
    return (long) (seconds * 1e9);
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

    RunningServer server = new RunningServer(contender, prefix, directives(required), resources);
    try {
      server.fill(generator, keys, traffic.valueBytes());
      Path keyFile = generator.drawKeys(keys, KeyDraw.uniform(keys, new SplittableRandom(seed)));
      Entrant entrant =
          resources.add(
              new Entrant(server, generator.connect(server.plainPort(), traffic, keyFile)));
      setGeneratorIo(entrant.generatorIo());
      return entrant;
    } catch (IOException e) {
      throw server.explain(e);
    }
  }

  /** Returns the given directives, followed by those that the user passed with {@code --all}. */
  List<String> directives(List<String> required) {
    List<String> all = new ArrayList<>(required);
    directives.forEach((name, value) -> all.addAll(List.of("--" + name, value)));
    return all;
  }

  /** Records the generator's I/O mode for the report. */
  void setGeneratorIo(String io) {
    generatorIo = io;
  }

  void startBusyLoop(Resources resources) throws IOException {
    if (busyCore != null) {
      resources.add(new BusyLoop(busyCore));
    }
  }

  /**
   * Describes the directives that the user passed with {@code --all}. The report appends this text
   * to the words "default settings".
   */
  String describeDirectives() {
    List<String> given = new ArrayList<>();
    directives.forEach((name, value) -> given.add("`" + name + " " + value + "`"));
    return given.isEmpty() ? "" : ", except " + String.join(", ", given);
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
