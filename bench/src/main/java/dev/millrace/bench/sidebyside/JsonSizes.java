package dev.millrace.bench.sidebyside;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Progress;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import dev.millrace.bench.servers.ThreadTimes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures the executor's CPU time for each JSON command at several document sizes, on a master and
 * a replica.
 */
final class JsonSizes {

  private static final int[] BYTES = {100_000, 1_000_000, 10_000_000};

  /**
   * The approximate size of one record in the generated JSON document. A record adds one entry to
   * "items", one to "prices" and five to "readings".
   */
  private static final int RECORD_BYTES = 100;

  /**
   * A server that used less CPU time than this counts as idle, and its time is not reported. This
   * applies to the replica during read commands, which are not replicated.
   */
  private static final double IDLE_MILLIS = 2;

  /**
   * The command templates. The placeholders DOCUMENT, PRICES and PATHS are replaced by generated
   * text whose length grows with the document size.
   */
  private static final List<String> COMMANDS =
      """
      SET k $ DOCUMENT
      SET k $.items[*].on false
      MSET k $.prices PRICES k $.items[*].id 0
      MERGE k $ {"prices":PRICES}
      MERGE k $.items[*] {"on":null,"new":1}
      GET k
      GET k $..id
      GET k $.items[?(@.id<$.limit)]
      GET k $.items[?(@.name=~"7$")].id
      GET k $.readings[::-1]
      GET k PATHS
      MGET k k $.items[*].id
      DEL k $.readings[?(@>500)]
      FORGET k $.items[*].tags
      CLEAR k $.items[*].tags
      TYPE k $.items[*].id
      RESP k $.prices
      DEBUG MEMORY k $.items[*]
      NUMINCRBY k $.readings[*] 1
      NUMINCRBY k $.items[::100].id 1
      NUMMULTBY k $.prices.* 1.5
      NUMPOWBY k $.readings[*] 2
      TOGGLE k $..on
      STRAPPEND k $.items[*].name "s"
      STRLEN k $.items[*].name
      ARRAPPEND k $.items[*].tags 4
      ARRINSERT k $.items[*].tags 0 4
      ARRPOP k $.items[*].tags
      ARRTRIM k $.items[*].tags 1 -1
      ARRINDEX k $.readings 0
      ARRLEN k $.items[*].tags
      OBJKEYS k $.prices
      OBJLEN k $.items[*]
      """
          .lines()
          .toList();

  private JsonSizes() {}

  /**
   * Runs all commands once to warm up the JIT compiler, then {@code rounds} more times, and returns
   * a table of the medians.
   */
  static String measure(Contender millrace, int rounds, Progress progress)
      throws IOException, InterruptedException {
    List<String> noSnapshots = List.of("--auto-aof-rewrite-percentage", "0", "--save", "");
    Map<String, List<Figures>> runs = new LinkedHashMap<>();
    try (MeasuredServer master = new MeasuredServer(millrace, List.of(), noSnapshots);
        MeasuredServer replica = new MeasuredServer(millrace, List.of(), noSnapshots);
        PlainClient client = new PlainClient(master.port())) {
      replica.call("REPLICAOF 127.0.0.1 " + master.port());
      for (int bytes : BYTES) {
        replicated(client, encode("SET original" + bytes + " $ DOCUMENT", bytes));
      }
      for (int round = 0; round <= rounds; round++) {
        progress.println("round " + round + " of " + rounds);
        for (String template : COMMANDS) {
          Figures run = new Figures();
          for (int bytes : BYTES) {
            String command = encode(template, bytes);
            replicated(client, PlainClient.command("COPY", "original" + bytes, "k", "REPLACE"));
            double masterBefore = executorMillis(master);
            double replicaBefore = executorMillis(replica);
            replicated(client, command);
            run.put("master" + bytes, executorMillis(master) - masterBefore, 1);
            run.put("replica" + bytes, executorMillis(replica) - replicaBefore, 1);
          }
          runs.computeIfAbsent(template, _ -> new ArrayList<>()).add(run);
        }
      }
    }
    List<String> rows = new ArrayList<>();
    runs.forEach((command, all) -> {
      Figures medians = Figures.medians(all.subList(1, all.size()));
      rows.add("`" + command + "`" + cells(medians, "master") + cells(medians, "replica"));
    });
    String head = "command | master: ms at 100 KB, 1 MB, 10 MB | growth | replica: ms | growth";
    return Markdown.table("The executor's CPU time", head, rows);
  }

  private static double executorMillis(MeasuredServer server) throws IOException {
    return new ThreadTimes(server.facts().pid()).nanos("executor"::equals) / 1e6;
  }

  private static void replicated(PlainClient client, String command) throws IOException {
    client.run(command);
    client.call("WAIT 1 0");
  }

  private static String cells(Figures medians, String side) {
    double[] ms = Arrays.stream(BYTES).mapToDouble(bytes -> medians.get(side + bytes)).toArray();
    String cells = " | %.1f, %.1f, %.1f | %.1f, %.1f";
    return ms[2] < IDLE_MILLIS
        ? " | | "
        : format(cells, ms[0], ms[1], ms[2], ms[1] / ms[0], ms[2] / ms[1]);
  }

  private static String encode(String template, int bytes) {
    int records = bytes / RECORD_BYTES;
    String text =
        template
            .replace(
                "DOCUMENT",
                "{\"items\":[ITEMS],\"prices\":PRICES,\"readings\":[READINGS],\"limit\":9}")
            .replace("PRICES", "{PRICES}");
    text =
        expand(
            text,
            "ITEMS",
            records,
            ",",
            i -> "{\"id\":" + i + ",\"name\":\"item-" + i + "\",\"on\":true,\"tags\":[10,20,30]}");
    text = expand(text, "PRICES", records, ",", i -> "\"sku" + i + "\":" + (10_000_000 + i));
    text = expand(text, "READINGS", 5 * records, ",", i -> Integer.toString(100 + i % 800));
    text = expand(text, "PATHS", records / 10, " ", i -> "$.prices.sku" + 10 * i);
    return PlainClient.command(("JSON." + text).split(" "));
  }

  private static String expand(
      String text, String word, int count, String separator, IntFunction<String> item) {
    return text.contains(word)
        ? text.replace(
            word, IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(separator)))
        : text;
  }
}
