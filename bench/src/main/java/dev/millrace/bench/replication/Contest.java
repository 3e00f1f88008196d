package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Progress;
import dev.millrace.bench.load.ConstantRate;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Options and helpers shared by the replication benchmarks: contenders, their configuration, and
 * test data.
 *
 * <p>Owned by: the benchmark's main thread.
 */
@SuppressWarnings("NullAway.Init") // picocli initializes the @Spec field
final class Contest {
  static final int MEGABYTE = 1_000_000;

  /** Time to let a server settle after an operation that may have stalled it. */
  static final long SETTLE_MILLIS = 250;

  private static final long SEED = 20_26;
  private static final int LETTERS = 64;

  @Option(
      names = "--redis-server",
      description = "The redis-server to compare with; also used as the replica.",
      defaultValue = "redis-server")
  private String redisServer = "redis-server";

  @Option(
      names = "--millrace",
      paramLabel = "DIRECTIVE=VALUE",
      description = "A directive for Millrace only. Repeatable.")
  private List<String> millraceDirectives = List.of();

  @Option(
      names = "--all",
      paramLabel = "DIRECTIVE=VALUE",
      description = "A directive for all masters. Repeatable.")
  private List<String> allDirectives = List.of();

  @Option(
      names = "--launcher",
      description = "The launcher of the Millrace to measure. Default: this checkout's ./millrace.")
  private @Nullable Path launcher;

  @Option(names = "--millrace-only", description = "Measure only Millrace.")
  private boolean millraceOnly;

  @Option(names = "--connections", description = "Number of writing clients.", defaultValue = "50")
  private int connections = 50;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  private final Contender millrace;
  private final Progress progress = new Progress(() -> command.commandLine().getErr());

  Contest(Contender millrace) {
    this.millrace = millrace;
  }

  String redisServer() {
    return redisServer;
  }

  int connections() {
    return connections;
  }

  boolean millraceOnly() {
    return millraceOnly;
  }

  Contender millrace() {
    Contender build = launcher == null ? millrace : Contender.millrace(launcher);
    return build.with(millrace.title(), directives(millraceDirectives));
  }

  /**
   * Returns the servers to measure: Millrace, then the given ones unless {@code --millrace-only} is
   * set.
   */
  List<Contender> contenders(Contender... others) {
    List<Contender> all = new ArrayList<>(List.of(millrace()));
    if (!millraceOnly) {
      all.addAll(List.of(others));
    }
    return all;
  }

  Contender redis() {
    return Contender.redis("Redis", redisServer);
  }

  /**
   * Starts a master with {@code appendfsync everysec}. AOF rewrites and save points are off so that
   * they cannot disturb the measurement, and shutdown does not wait for replicas.
   */
  MeasuredServer start(Contender contender) throws IOException, InterruptedException {
    List<String> settings = new ArrayList<>(Durability.EVERYSEC.directives());
    settings.addAll(List.of("--shutdown-timeout", "0"));
    return startWithDefaults(contender, List.of(), settings);
  }

  /**
   * Starts a master with default settings, plus {@code changed} and the {@code --all} directives.
   *
   * @param prefix the command prefix, such as taskset
   */
  MeasuredServer startWithDefaults(Contender contender, List<String> prefix, List<String> changed)
      throws IOException, InterruptedException {
    List<String> all = new ArrayList<>(changed);
    all.addAll(directives(allDirectives));
    log("%s: starting", contender.title());
    return new MeasuredServer(contender, prefix, all);
  }

  /**
   * Describes the non-default settings for the report: those that the benchmark changed, and those
   * that the user gave.
   */
  String describeSettings(List<String> changed) {
    List<String> all = new ArrayList<>(changed);
    all.addAll(allDirectives);
    millraceDirectives.forEach(each -> all.add(each + " (Millrace only)"));
    return "Settings: each server's defaults, apart from what its column names"
        + (all.isEmpty() ? "" : " and " + String.join(", ", all))
        + ".";
  }

  /** Sets the given number of keys and verifies the count. */
  void fill(MeasuredServer server, PlainClient client, long keys, int valueBytes)
      throws IOException {
    log("%s: writing %,d keys", server.contender().title(), keys);
    client.fill(keys, value(valueBytes));
    if (Long.parseLong(client.call("DBSIZE")) != keys) {
      throw new IOException("the key count differs from the number of keys written");
    }
  }

  /** A load that overwrites random keys. */
  ConstantRate writes(MeasuredServer server, long keys, int valueBytes) {
    return new ConstantRate(
        server.port(), connections, Form.SET, value(valueBytes), randomKeys(keys));
  }

  static KeyDraw randomKeys(long keys) {
    return KeyDraw.uniform(keys, new SplittableRandom(SEED));
  }

  /**
   * An incompressible value, so that snapshots are about as large as the dataset, as is typical.
   */
  static String value(int bytes) {
    SplittableRandom random = new SplittableRandom(SEED);
    StringBuilder text = new StringBuilder(bytes);
    for (int i = 0; i < bytes; i++) {
      text.append((char) ('0' + random.nextInt(LETTERS)));
    }
    return text.toString();
  }

  /** Returns the median. For an even count, that is the upper of the two middle values. */
  static double median(List<Double> samples) {
    return samples.stream().sorted().toList().get(samples.size() / 2);
  }

  static long nanos(double seconds) {
    return (long) (seconds * TimeUnit.SECONDS.toNanos(1));
  }

  void requirePositive(String option, double value) {
    if (!(value > 0)) {
      throw usageError(option + " must be greater than 0");
    }
  }

  /** Creates the exception for invalid options, which picocli prints with the usage. */
  ParameterException usageError(String why) {
    return new ParameterException(command.commandLine(), why);
  }

  void log(String format, Object... values) {
    progress.println(Markdown.format(format, values));
  }

  void print(String markdown) {
    command.commandLine().getOut().append(markdown).flush();
  }

  private List<String> directives(List<String> given) {
    List<String> all = new ArrayList<>();
    for (String each : given) {
      int equals = each.indexOf('=');
      if (equals < 1) {
        throw usageError("'" + each + "' is not DIRECTIVE=VALUE");
      }
      all.addAll(directive(each.substring(0, equals), each.substring(equals + 1)));
    }
    return all;
  }

  /** Converts a directive to command-line arguments, splitting the value at spaces. */
  static List<String> directive(String name, String value) {
    List<String> arguments = new ArrayList<>(List.of("--" + name));
    arguments.addAll(List.of(value.split(" ", -1)));
    return arguments;
  }
}
