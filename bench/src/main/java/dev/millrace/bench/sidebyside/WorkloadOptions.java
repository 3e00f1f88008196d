package dev.millrace.bench.sidebyside;

import static java.util.Objects.requireNonNullElse;

import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.Traffic;
import dev.millrace.bench.load.Traffic.Security;
import dev.millrace.bench.sidebyside.Workload.Generator;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options that select the workloads. */
final class WorkloadOptions {
  private static final int KEYS = 100_000;
  private static final int KEYS_MAX = 100_000_000;
  private static final int DATASET_BYTES = 100 << 20;

  @Option(
      names = "--cases",
      split = ",",
      paramLabel = "TEST[:MODIFIER]",
      description =
          "The workloads, such as get,set:c500,get:p16:v1k. Modifiers: cN clients, pN pipeline"
              + " depth, vN value bytes, tls, handshakes, redis-benchmark. Default: the standard"
              + " suite, unless one of the next six options is given; they select every"
              + " combination of their values.")
  private @Nullable List<String> cases;

  @Option(
      names = "--tests",
      split = ",",
      description =
          "set, get, incr, mset, lpush, rpop, hset, sadd, zadd, xadd; with the own generator also"
              + " mset100, mget100 (100 keys each) and cache (four GETs per SET with an expiry)."
              + " Default: set,get.")
  private @Nullable List<String> tests;

  @Option(names = "--pipelines", split = ",", description = "Pipeline depths. Default: 1,16,64.")
  private @Nullable List<Integer> pipelines;

  @Option(names = "--connections", split = ",", description = "Numbers of clients. Default: 50.")
  private @Nullable List<Integer> connections;

  @Option(names = "--value-bytes", description = "Value size in bytes. Default: 64.")
  private @Nullable Integer valueBytes;

  @Option(
      names = "--load",
      split = ",",
      description = "Load generators: own (the default), redis-benchmark (which lacks xadd).")
  private @Nullable List<String> loads;

  @Option(names = "--tls", description = "Connect clients over TLS.")
  private boolean tls;

  @Option(
      names = "--keys",
      description =
          "Number of distinct keys. Default: 100000, or as many as make 100 MB of values.")
  private @Nullable Integer keys;

  @Option(names = "--zipf", description = "Use a skewed key distribution (hot keys).")
  private boolean zipf;

  /**
   * Returns the selected workloads. Throws {@link IllegalArgumentException} if the options are
   * invalid.
   */
  List<Workload> workloads() {
    if (keys != null && (keys < 1 || keys > KEYS_MAX)) {
      throw new IllegalArgumentException("--keys must be between 1 and " + KEYS_MAX);
    }
    if (tls
        || Stream.of(tests, pipelines, connections, valueBytes, loads).anyMatch(Objects::nonNull)) {
      if (cases != null) {
        throw new IllegalArgumentException(
            "--cases cannot be combined with --tests, --pipelines, --connections, --value-bytes,"
                + " --load or --tls; use its modifiers");
      }
      return combinations();
    }
    return cases == null ? Workload.standard() : cases.stream().map(Workload::parse).toList();
  }

  private List<Workload> combinations() {
    List<Workload> all = new ArrayList<>();
    Security security = tls ? Security.TLS : Security.PLAIN;
    for (String load : requireNonNullElse(loads, List.of("own"))) {
      for (String test : requireNonNullElse(tests, List.of("set", "get"))) {
        for (int clients : requireNonNullElse(connections, List.of(Workload.CLIENTS))) {
          for (int pipeline : requireNonNullElse(pipelines, List.of(1, 16, 64))) {
            Traffic traffic =
                new Traffic(Form.named(test), clients, pipeline, valueBytes(), security);
            all.add(new Workload(traffic, generator(load)));
          }
        }
      }
    }
    return all;
  }

  private static Generator generator(String name) {
    return switch (name) {
      case "own" -> Generator.OWN;
      case "redis-benchmark" -> Generator.REDIS_BENCHMARK;
      default ->
          throw new IllegalArgumentException(
              "--load " + name + " is neither own nor redis-benchmark");
    };
  }

  int valueBytes() {
    return requireNonNullElse(valueBytes, Workload.VALUE_BYTES);
  }

  int keys(Workload workload) {
    int bytes = Math.max(1, workload.traffic().valueBytes());
    return requireNonNullElse(keys, Math.clamp(DATASET_BYTES / bytes, 1, KEYS));
  }

  KeyDraw keyDraw(Workload workload, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    return zipf ? KeyDraw.zipf(keys(workload), random) : KeyDraw.uniform(keys(workload), random);
  }

  String describeKeys() {
    String kind = zipf ? " Zipf-distributed keys" : " random keys";
    return keys == null ? "100,000" + kind + " (at most 100 MB of values)" : keys + kind;
  }
}
