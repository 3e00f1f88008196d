package dev.millrace.bench.latency;

import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Time;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures the start and the first failover of three Sentinels that each have a CPU quota. They
 * watch two Redis servers, so that only the Sentinels have code to load and compile.
 */
@Command(
    name = "bench/sentinel-quota",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = "Measure Sentinels under a CPU quota. Usually needs root.")
public final class SentinelQuota implements Callable<Integer> {
  private static final int SENTINELS = 3;
  private static final int POLL_MILLIS = 250;
  private static final double PATIENCE_SECONDS = 180;
  private static final Contender REDIS = Contender.redis("Redis", "redis-server");
  private static final List<String> NO_SAVES = List.of("--save", "");

  @Option(names = "--millicores", split = ",", description = "The quota of each Sentinel.")
  private List<Integer> millicores = List.of(150, 50);

  @Option(names = "--idle-seconds", description = "Time between the start and the failover.")
  private double idleSeconds = 20;

  @SuppressWarnings("NullAway.Init") // Set by picocli.
  @Spec
  private CommandSpec spec;

  private final String launcher;
  private final Table table = new Table();
  private final List<CpuQuota> quotas = new ArrayList<>();
  private final List<MeasuredServer> sentinels = new ArrayList<>();

  public SentinelQuota(Contender millrace) {
    this.launcher = millrace.program().getFirst();
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    for (int quota : millicores) {
      spec.commandLine().getErr().println("Measuring " + quota + " millicores …");
      table.contender(quota + " millicores");
      Path files = ServerProcess.newDirectory("millrace-sentinels-");
      try (MeasuredServer master = new MeasuredServer(REDIS, List.of(), NO_SAVES);
          MeasuredServer replica = new MeasuredServer(REDIS, List.of(), NO_SAVES)) {
        replica.call("REPLICAOF 127.0.0.1 " + master.port());
        start(quota, master.port(), files);
        measureIdling();
        master.kill();
        String address = "address=127.0.0.1:" + replica.port() + ",";
        table.decimal("first failover, s", awaitAll("the failover", row -> row.contains(address)));
        table.count("TILT mode entered, times", tilts());
      } finally {
        sentinels.forEach(MeasuredServer::close);
        sentinels.clear();
        quotas.forEach(CpuQuota::close);
        quotas.clear();
        ServerProcess.delete(files);
      }
    }
    spec.commandLine().getOut().append(table.markdown("Three Sentinels.")).flush();
    return 0;
  }

  private void start(int quota, int masterPort, Path files)
      throws IOException, InterruptedException {
    String configuration =
        """
        sentinel monitor main 127.0.0.1 %d 2
        sentinel down-after-milliseconds main 5000
        sentinel failover-timeout main 60000
        """
            .formatted(masterPort);
    long begunNanos = System.nanoTime();
    for (int i = 0; i < SENTINELS; i++) {
      Path file = Files.writeString(files.resolve(i + ".conf"), configuration);
      List<String> program = List.of(launcher, "sentinel", file.toString());
      quotas.add(new CpuQuota(CpuQuota.Parent.ofThisProcess(), quota / 1000.0));
      sentinels.add(
          new MeasuredServer(
              new Contender("Sentinel", program, List.of()), quotas.getLast().prefix(), List.of()));
    }
    table.decimal("time to start, s", (System.nanoTime() - begunNanos) / 1e9 / SENTINELS);
    double _ = awaitAll("the discovery", row -> row.contains("slaves=1,sentinels=" + SENTINELS));
  }

  private void measureIdling() throws IOException, InterruptedException {
    MeasuredServer sentinel = sentinels.getFirst();
    long beforeMicros = sentinel.facts().cpuMicros();
    Time.sleep(idleSeconds);
    table.decimal(
        "idle, millicores", (sentinel.facts().cpuMicros() - beforeMicros) / idleSeconds / 1000);
  }

  /** Returns the seconds until every Sentinel's line on the master fulfills the condition. */
  private double awaitAll(String what, Predicate<String> condition)
      throws IOException, InterruptedException {
    double seconds = 0;
    for (MeasuredServer sentinel : sentinels) {
      try (PlainClient client = new PlainClient(sentinel.port())) {
        seconds +=
            Time.await(
                what,
                POLL_MILLIS,
                PATIENCE_SECONDS,
                () -> condition.test(client.info("sentinel").getOrDefault("master0", "")));
      }
    }
    return seconds;
  }

  private long tilts() throws IOException {
    long total = 0;
    for (MeasuredServer sentinel : sentinels) {
      List<String> log = Files.readAllLines(sentinel.directory().resolve("server.log"));
      total += log.stream().filter(line -> line.contains("+tilt")).count();
    }
    return total;
  }
}
