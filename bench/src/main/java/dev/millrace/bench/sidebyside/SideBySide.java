package dev.millrace.bench.sidebyside;

import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.Replica;
import dev.millrace.bench.servers.TlsServers;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Runs the same load against Millrace and other servers in turn, A B A B …, and prints medians.
 *
 * <p>All servers are up together, with the same keys in them; while one is measured the others are
 * idle. The ratio is taken within a round and its median over rounds, so that a machine that is
 * slower for a while does not decide.
 */
@Command(
    name = "bench/side-by-side",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Benchmark Millrace and Redis in alternating runs.")
@SuppressWarnings("NullAway.Init") // picocli sets the options
public final class SideBySide implements Callable<Integer> {
  private static final long LEVEL_SECONDS_MAX = 120;
  private static final String OWN = "own";
  private static final String REDIS_BENCHMARK = "redis-benchmark";

  /** Lists and streams only grow: each run begins with none. */
  private static final List<String> GROWING = List.of("mylist", "mystream");

  @Option(names = "--rounds", description = "Number of measured rounds.", defaultValue = "7")
  private int rounds;

  @Option(
      names = "--warmup",
      description = "Number of unmeasured warm-up rounds, for the JIT compiler.",
      defaultValue = "2")
  private int warmup;

  @Option(
      names = "--starts",
      description =
          "How many times all servers are started and warmed up, each time for a share of"
              + " the rounds, because JVM speed varies from start to start.",
      defaultValue = "1")
  private int starts;

  @Option(
      names = "--tests",
      split = ",",
      description =
          "set, get, incr, mset, lpush, rpop, hset, sadd, zadd, xadd; with --load own also"
              + " mset100, mget100 (100 keys each) and cache (four GETs per SET with an expiry).",
      defaultValue = "set,get")
  private List<String> tests;

  @Option(
      names = "--pipelines",
      split = ",",
      description = "Pipeline depth: commands sent before waiting for replies.",
      defaultValue = "1,16,64")
  private List<Integer> pipelines;

  @Option(
      names = "--requests",
      description =
          "Requests per run at pipeline 1; up to eight times as many with deeper pipelines.",
      defaultValue = "200000")
  private long requests;

  @Option(
      names = "--connections",
      description = "Number of concurrent clients.",
      defaultValue = "50")
  private int connections;

  @Option(
      names = "--keys",
      description = "Number of distinct keys, chosen at random.",
      defaultValue = "100000")
  private long keys;

  @Option(names = "--value-bytes", description = "Value size in bytes.", defaultValue = "64")
  private int valueBytes;

  @Option(names = "--zipf", description = "Use a skewed key distribution (hot keys).")
  private boolean zipf;

  @Option(
      names = "--durability",
      description = "Persistence setting of all servers: ${COMPLETION-CANDIDATES}.",
      defaultValue = "EVERYSEC")
  private Durability durability;

  @Option(
      names = "--replicas",
      description =
          "Number of stock replicas attached to each server. Also reports the throughput"
              + " measured until the replicas have caught up.",
      defaultValue = "0")
  private int replicas;

  @Option(
      names = "--load",
      split = ",",
      description =
          "Load generator: own, redis-benchmark (which does not support xadd), or both in turn.",
      defaultValue = OWN)
  private List<String> loads;

  @Option(
      names = "--tls",
      description = "Connect clients over TLS. Requires --load redis-benchmark.")
  private boolean tls;

  @Option(
      names = "--constant-rate",
      description =
          "Also measure latency at this fraction of the first other server's throughput,"
              + " from each request's scheduled time; 0 disables it.",
      defaultValue = "0")
  private double constantRate;

  @Option(
      names = "--constant-seconds",
      description = "Duration of each constant-rate run.",
      defaultValue = "10")
  private double constantSeconds;

  @Option(
      names = "--memory-keys",
      description = "Number of keys for the memory measurement; 0 disables it.",
      defaultValue = "2000000")
  private long memoryKeys;

  @Option(
      names = "--minutes",
      description = "Start no new round after this many minutes.",
      defaultValue = "30")
  private int minutes;

  @Option(names = "--server-cpus", description = "Cores for the servers, as for taskset -c.")
  private @Nullable String serverCpus;

  @Option(names = "--client-cpus", description = "Cores for the load generator, as for taskset -c.")
  private @Nullable String clientCpus;

  @Option(
      names = "--redis-server",
      description = "The redis-server to compare with.",
      defaultValue = "redis-server")
  private Path redisServer;

  @Option(
      names = "--also",
      description =
          "An additional server, TITLE=PATH, that accepts redis-server's directives. Repeatable.")
  private List<String> also = List.of();

  @Option(names = "--clusters", description = "Also run each server as a single-node cluster.")
  private boolean clusters;

  @Option(
      names = "--redis-benchmark",
      description = "The executable for --load redis-benchmark.",
      defaultValue = "redis-benchmark")
  private String redisBenchmark;

  @Option(names = "--out", description = "Also write the tables to this file.")
  private @Nullable Path out;

  @Option(names = "--chart", description = "Draw the ratios in this SVG file.")
  private @Nullable Path chart;

  @Spec private CommandSpec spec;

  private final Contender millrace;
  private final PrintWriter progress = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
  private final int processors = Runtime.getRuntime().availableProcessors();
  private int roundsDone;
  private long deadline;

  SideBySide(Contender millrace) {
    this.millrace = millrace;
  }

  /** Runs the comparison. */
  public static void main(String[] arguments) throws IOException {
    System.exit(new CommandLine(new SideBySide(Contender.millrace())).execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    requirePositive("--rounds", rounds);
    requirePositive("--requests", requests);
    requirePositive("--keys", keys);
    if (starts < 1 || starts > rounds) {
      throw refused("--starts must be between 1 and --rounds");
    }
    if (tls && (loads.contains(OWN) || constantRate > 0 || clusters)) {
      throw refused(
          "--tls requires --load redis-benchmark, and cannot be combined with"
              + " --constant-rate or --clusters");
    }
    List<Contender> servers = tls ? TlsServers.of(servers()) : servers();
    List<Contender> contenders = withResponder(withClusters(servers));
    List<Work> works = Work.of(tests, pipelines);
    Report report = new Report(contenders);
    if (clientCpus != null) {
      pinThisProcess(clientCpus);
    }
    deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
    for (int start = 1; !isOver(); start++) {
      compareLoad(contenders, works, report, rounds * start / starts);
    }
    if (memoryKeys > 0) {
      for (Contender server : servers) {
        progress.printf("memory per key: %s%n", server.title());
        report.add(server, MemoryPerKey.measure(server, serverPrefix(), memoryKeys, valueBytes));
      }
    }
    String markdown = report.markdown(heading());
    System.out.print(markdown);
    if (out != null) {
      Files.writeString(out, markdown);
    }
    if (chart != null) {
      Files.writeString(chart, RatioChart.svg(report, heading()));
    }
    return 0;
  }

  private void requirePositive(String option, long value) {
    if (value < 1) {
      throw refused(option + " must be at least 1");
    }
  }

  private CommandLine.ParameterException refused(String why) {
    return new CommandLine.ParameterException(spec.commandLine(), why);
  }

  private List<Contender> servers() {
    List<Contender> all = new ArrayList<>();
    all.add(millrace);
    all.add(Contender.redis("Redis", redisServer.toString()));
    for (String each : also) {
      try {
        all.add(Contender.given(each));
      } catch (IllegalArgumentException e) {
        throw refused("--also " + e.getMessage());
      }
    }
    return all;
  }

  private List<Contender> withClusters(List<Contender> servers) {
    List<Contender> all = new ArrayList<>(servers);
    if (clusters) {
      servers.forEach(server -> all.add(ClusterNodes.of(server)));
    }
    return all;
  }

  /** With replicas or TLS there is none: it has no stream, and no certificate. */
  private List<Contender> withResponder(List<Contender> servers) {
    List<Contender> all = new ArrayList<>(servers);
    if (replicas == 0 && !tls) {
      Contender.responder()
          .ifPresentOrElse(
              all::add, () -> progress.println("no C compiler: skipping the fixed-reply server"));
    }
    return all;
  }

  private List<Load> loads(Options options) throws IOException {
    List<Load> all = new ArrayList<>();
    for (String each : loads) {
      switch (each) {
        case OWN -> all.add(new OwnLoad(options));
        case REDIS_BENCHMARK ->
            all.add(new RedisBenchmarkLoad(redisBenchmark, pinnedTo(clientCpus), options));
        default -> throw refused("--load " + each + " is neither own nor redis-benchmark");
      }
    }
    return all;
  }

  private boolean isOver() {
    return roundsDone == rounds;
  }

  /** Starts all servers, warms them up, and plays the rounds up to that one. */
  private void compareLoad(List<Contender> contenders, List<Work> works, Report report, int last)
      throws IOException, InterruptedException {
    Options options = new Options(connections, requests, keys, valueBytes, zipf);
    List<Load> driving = loads(options);
    Map<MeasuredServer, List<Replica>> servers = new LinkedHashMap<>();
    try {
      for (Contender contender : contenders) {
        MeasuredServer server =
            new MeasuredServer(contender, serverPrefix(), durability.directives());
        List<Replica> attached = new ArrayList<>();
        servers.put(server, attached);
        ClusterNodes.begin(server);
        try (PlainClient client = new PlainClient(server.port())) {
          client.fill(keys, valueBytes);
        }
        for (int i = 0; i < replicas; i++) {
          attached.add(Replica.stock(redisServer.toString(), serverPrefix(), server.port()));
        }
        awaitLevel(server, attached);
      }
      int counted = last - roundsDone;
      for (int i = -warmup; i < counted && !isOver(); i++) {
        int round = i < 0 ? 0 : roundsDone + 1;
        for (Load load : driving) {
          playRound(round, works, servers, load, report);
        }
        if (round > 0 && !isOver() && System.nanoTime() > deadline) {
          progress.printf("time limit of %d minutes reached%n", minutes);
          rounds = round;
        }
      }
      if (constantRate > 0 && isOver()) {
        holdRate(works, servers.keySet(), new OwnLoad(options), driving.getFirst(), report);
      }
    } finally {
      for (List<Replica> each : servers.values()) {
        for (Replica replica : each) {
          replica.close();
        }
      }
      for (MeasuredServer server : servers.keySet()) {
        server.close();
      }
    }
  }

  /** Waits until these replicas have all that their master has; returns for how many seconds. */
  private static double awaitLevel(MeasuredServer server, List<Replica> replicas)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    try (PlainClient master = new PlainClient(server.port())) {
      for (Replica replica : replicas) {
        replica
            .awaitLevel(master, TimeUnit.SECONDS.toNanos(LEVEL_SECONDS_MAX))
            .orElseThrow(() -> new IOException("a replica did not catch up with its master"));
      }
    }
    return (System.nanoTime() - start) / 1e9;
  }

  private void playRound(
      int round,
      List<Work> works,
      Map<MeasuredServer, List<Replica>> servers,
      Load load,
      Report report)
      throws IOException, InterruptedException {
    String name = round > 0 ? "round " + round + " of " + rounds : "warm-up";
    for (Work work : works) {
      for (MeasuredServer server : servers.keySet()) {
        forgetGrowing(server);
        long cpuBefore = server.facts().cpuMicros();
        Sample sample = load.run(server, work);
        progress.printf(
            "%s: %s: %s %,.0f req/s, %.2f µs (%s %.2f µs)%n",
            name,
            work.title(),
            server.contender().title(),
            sample.requestsPerSecond(),
            sample.cpuMicrosPerRequest(),
            load.title(),
            sample.loadMicrosPerRequest());
        if (round > 0) {
          report.add(load, work, server.contender(), sample);
        }
        if (replicas > 0) {
          // A burst is over sooner than its replicas have it, and they would disturb the next run.
          double seconds = awaitLevel(server, servers.get(server));
          Sample level =
              sample.until(
                  seconds, server.facts().cpuMicros() - cpuBefore, work.requests(requests));
          progress.printf(
              "  until its replicas caught up: %,.0f req/s, %.2f µs%n",
              level.requestsPerSecond(), level.cpuMicrosPerRequest());
          if (round > 0) {
            report.addLevel(load, work, server.contender(), level);
          }
        }
      }
    }
    roundsDone = Math.max(round, roundsDone);
  }

  private void holdRate(
      List<Work> works, Set<MeasuredServer> servers, OwnLoad load, Load peakBy, Report report)
      throws IOException, InterruptedException {
    for (Work work : works) {
      if (work.pipeline() != 1) {
        continue;
      }
      double rate = constantRate * report.peakOfOther(peakBy, work);
      for (int round = 0; round <= rounds; round++) {
        for (MeasuredServer server : servers) {
          forgetGrowing(server);
          Sample sample = load.run(server, work, rate, round == 0 ? 2 : constantSeconds);
          progress.printf(
              "%,.0f/s: %s: %s p50 %.2f p99 %.2f p99.9 %.2f ms%n",
              rate,
              work.title(),
              server.contender().title(),
              sample.p50Millis(),
              sample.p99Millis(),
              sample.p999Millis());
          if (round > 0) {
            report.addAtRate(work, rate, server.contender(), sample);
          }
        }
      }
    }
  }

  private static void forgetGrowing(MeasuredServer server) throws IOException {
    try (PlainClient client = new PlainClient(server.port())) {
      for (String key : GROWING) {
        client.call("UNLINK " + key);
      }
    }
  }

  private static List<String> pinnedTo(@Nullable String cpus) {
    return cpus == null ? List.of() : List.of("taskset", "-c", cpus);
  }

  /** Where servers run; this process may be pinned, and what it starts would be pinned with it. */
  private List<String> serverPrefix() {
    String all = "0-" + (processors - 1);
    return pinnedTo(serverCpus == null && clientCpus != null ? all : serverCpus);
  }

  private static void pinThisProcess(String cpus) throws IOException, InterruptedException {
    Process taskset =
        new ProcessBuilder(
                "taskset", "-a", "-p", "-c", cpus, Long.toString(ProcessHandle.current().pid()))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    if (taskset.waitFor() != 0) {
      throw new IOException("cannot pin to cores " + cpus);
    }
  }

  private List<String> heading() {
    List<String> lines = new ArrayList<>();
    lines.add("## Millrace compared with Redis");
    lines.add("");
    lines.add(
        String.format(
            "%d rounds (A B A B …); starts: %d, each followed by unmeasured warm-up rounds"
                + " for the JIT compiler: %d;",
            roundsDone, starts, warmup));
    lines.add(
        String.format(
            "%d %s, %d-byte values, %,d %s keys; %s; stock replicas: %d.",
            connections,
            tls ? "TLS connections" : "connections",
            valueBytes,
            keys,
            zipf ? "zipf-distributed" : "random",
            durability.title(),
            replicas));
    lines.add(
        "Figures are medians over rounds; ratios are Millrace / the other within a round, then the"
            + " median.");
    lines.add(
        "Higher is better for requests, lower for CPU time (user and system, all threads)"
            + " and memory.");
    lines.add("");
    lines.add(
        String.format(
            "%s %s, %d cores, Java %s; %s",
            System.getProperty("os.name"),
            System.getProperty("os.version"),
            processors,
            System.getProperty("java.version"),
            redisVersion()));
    return lines;
  }

  private String redisVersion() {
    try {
      Process process = new ProcessBuilder(redisServer.toString(), "--version").start();
      String text =
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      int end = text.indexOf(" sha=");
      return end < 0 ? text : text.substring(0, end);
    } catch (IOException e) {
      return redisServer.toString();
    }
  }
}
