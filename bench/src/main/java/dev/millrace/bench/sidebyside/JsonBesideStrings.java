package dev.millrace.bench.sidebyside;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.load.Measured;
import dev.millrace.bench.load.OrderDocument;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ProcessFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares JSON commands with SET and GET of the same text, alternating on one server. */
@Command(name = "bench/json", description = "Compare JSON documents with the same text in strings.")
public final class JsonBesideStrings extends ComparisonCommand {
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

  @Option(names = "--rounds", description = "Measured rounds.")
  private int rounds = 11;

  @Option(
      names = "--sizes",
      description = "Instead, run every command on documents of 100 KB, 1 MB and 10 MB.")
  private boolean sizes;

  private final KeyDraw draw = KeyDraw.uniform(KEYS, new SplittableRandom(1));

  private String report = "";

  public JsonBesideStrings() {
    super("millrace");
  }

  @Override
  protected void readOptions() {
    requirePositive("--rounds");
    requireServers(1);
  }

  @Override
  protected String report() {
    return report;
  }

  @Override
  protected void measure() throws IOException, InterruptedException {
    Contender millrace = lineup.all().getFirst();
    try (Resources resources = new Resources()) {
      report =
          sizes
              ? JsonSizes.measure(millrace, rounds, progress)
              : compare(start(millrace, Durability.EVERYSEC.directives(), resources));
    }
  }

  private String compare(RunningServer server) throws IOException {
    String text = OrderDocument.TEXT;
    PlainClient client = server.client();
    double string = bytesPerKey(client, key -> PlainClient.command("SET", "key:" + key, text));
    double document =
        bytesPerKey(client, key -> PlainClient.command("JSON.SET", "doc:" + key, "$", text));
    List<Map<Form, Figures>> all = new ArrayList<>();
    for (int round = 1; round <= WARM_ROUNDS + rounds; round++) {
      progress.println("round " + round + " of " + (WARM_ROUNDS + rounds));
      all.add(round(server));
    }
    for (Map.Entry<Form, Form> test : TESTS) {
      table.contender(test.getKey().toString());
      table.put(
          Figures.medians(
              all.stream().skip(WARM_ROUNDS).map(each -> each.get(test.getKey())).toList()));
      table.put("compared with", test.getValue().toString());
    }
    String heading = "A document of %d bytes takes %.0f bytes with its key, and the string %.0f.";
    return table.markdown(format(heading, text.length(), document, string));
  }

  /** Creates the keys and returns the memory used per key. */
  private static double bytesPerKey(PlainClient client, Function<String, String> command)
      throws IOException {
    long before = client.info("memory", "used_memory_dataset");
    client.fill(KEYS, key -> command.apply(format("%012d", key)));
    return (client.info("memory", "used_memory_dataset") - before) / (double) KEYS;
  }

  private Map<Form, Figures> round(RunningServer server) throws IOException {
    Map<Form, Figures> turns = new EnumMap<>(Form.class);
    ProcessFacts process = server.process().facts();
    for (Map.Entry<Form, Form> test : TESTS) {
      long cpuMicros = process.cpuMicros();
      Measured measured =
          new ClosedLoop(
                  server.plainPort(),
                  CONNECTIONS,
                  PIPELINE,
                  test.getKey(),
                  OrderDocument.TEXT,
                  draw)
              .run(Integer.MAX_VALUE, TURN_NANOS);
      Figures turn = new Figures().put("requests/s", measured.requestsPerSecond(), 0);
      turn.put("µs of CPU", (double) (process.cpuMicros() - cpuMicros) / measured.requests(), 2);
      turns.put(test.getKey(), turn);
      double baseline = Objects.requireNonNull(turns.get(test.getValue())).get("requests/s");
      turn.put("ratio of requests/s", measured.requestsPerSecond() / baseline, 2);
    }
    return turns;
  }
}
