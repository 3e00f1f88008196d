package dev.millrace.bench.sidebyside;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.load.OrderDocument;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares JSON commands with SET and GET of the same text, alternating on one server. */
@Command(
    name = "bench/json",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = "Compare JSON documents with the same text in strings.")
public final class JsonBesideStrings implements Callable<Integer> {
  private static final int CONNECTIONS = 50;
  private static final int PIPELINE = 16;
  private static final int KEYS = 100_000;
  private static final int WARM_ROUNDS = 4;
  private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** The tests in run order, each paired with the string command that is its baseline. */
  private static final List<Map.Entry<Form, Form>> TESTS =
      List.of(
          Map.entry(Form.SET, Form.SET),
          Map.entry(Form.JSON_SET, Form.SET),
          Map.entry(Form.JSON_INCREMENT, Form.SET),
          Map.entry(Form.GET, Form.GET),
          Map.entry(Form.JSON_GET, Form.GET),
          Map.entry(Form.JSON_FIELD, Form.GET));

  @Option(names = "--rounds", description = "Measured rounds.", defaultValue = "11")
  private int rounds;

  @Option(
      names = "--sizes",
      description = "Instead, run every command on documents of 100 KB, 1 MB and 10 MB.")
  private boolean sizes;

  private final PrintWriter progress = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
  private final KeyDraw draw = KeyDraw.uniform(KEYS, new SplittableRandom(1));

  private record Turn(double requestsPerSecond, double cpuMicros) {}

  /** Runs the measurement. */
  public static void main(String[] arguments) {
    System.exit(new CommandLine(new JsonBesideStrings()).execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (rounds < 1) {
      progress.println("--rounds must be at least 1");
      return 2;
    }
    if (sizes) {
      JsonSizes.measure(rounds, progress);
      return 0;
    }
    try (MeasuredServer server =
            new MeasuredServer(Contender.millrace(), List.of(), Durability.EVERYSEC.directives());
        PlainClient client = new PlainClient(server.port())) {
      String text = OrderDocument.TEXT;
      double string = bytesPerKey(client, key -> PlainClient.command("SET", "key:" + key, text));
      double document =
          bytesPerKey(client, key -> PlainClient.command("JSON.SET", "doc:" + key, "$", text));
      List<Map<Form, Turn>> all = new ArrayList<>();
      for (int round = 1; round <= WARM_ROUNDS + rounds; round++) {
        progress.println("round " + round + " of " + (WARM_ROUNDS + rounds));
        all.add(round(server));
      }
      print(all.subList(WARM_ROUNDS, all.size()));
      System.out.printf(
          Locale.ROOT,
          "%nA document of %d bytes takes %.0f bytes with its key, and the string %.0f.%n",
          text.length(),
          document,
          string);
    }
    return 0;
  }

  /** Creates the keys and returns the memory used per key. */
  private static double bytesPerKey(PlainClient client, Function<String, String> command)
      throws IOException {
    long before = client.info("memory", "used_memory_dataset");
    client.fill(KEYS, key -> command.apply(String.format(Locale.ROOT, "%012d", key)));
    return (client.info("memory", "used_memory_dataset") - before) / (double) KEYS;
  }

  private Map<Form, Turn> round(MeasuredServer server) throws IOException {
    Map<Form, Turn> turns = new EnumMap<>(Form.class);
    for (Map.Entry<Form, Form> test : TESTS) {
      long cpuMicros = server.facts().cpuMicros();
      Measured measured =
          new ClosedLoop(
                  server.port(), CONNECTIONS, PIPELINE, test.getKey(), OrderDocument.TEXT, draw)
              .run(Integer.MAX_VALUE, TURN_NANOS);
      double perRequest = (double) (server.facts().cpuMicros() - cpuMicros) / measured.requests();
      turns.put(test.getKey(), new Turn(measured.requestsPerSecond(), perRequest));
    }
    return turns;
  }

  private static void print(List<Map<Form, Turn>> rounds) {
    System.out.print(
        Markdown.head("command | requests/s | µs of CPU | beside | ratio of requests/s"));
    for (Map.Entry<Form, Form> test : TESTS) {
      Function<Map<Form, Turn>, Turn> own = round -> turn(round, test.getKey());
      System.out.print(
          Markdown.row(
              "%s | %,.0f | %.2f | %s | %.2f",
              test.getKey(),
              median(rounds, round -> own.apply(round).requestsPerSecond()),
              median(rounds, round -> own.apply(round).cpuMicros()),
              test.getValue(),
              median(
                  rounds,
                  round ->
                      own.apply(round).requestsPerSecond()
                          / turn(round, test.getValue()).requestsPerSecond())));
    }
  }

  private static Turn turn(Map<Form, Turn> round, Form form) {
    return Objects.requireNonNull(round.get(form));
  }

  private static double median(
      List<Map<Form, Turn>> rounds, ToDoubleFunction<Map<Form, Turn>> figure) {
    return Quartiles.of(rounds.stream().mapToDouble(figure)).median();
  }
}
