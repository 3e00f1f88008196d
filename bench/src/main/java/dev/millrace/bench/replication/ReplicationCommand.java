package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Option;

/** A subcommand of {@code bench/replication}. */
abstract class ReplicationCommand extends ComparisonCommand {
  /** An AOF without rewrites or save points, which would disturb a measurement. */
  static final List<String> BENCHMARK_SETTINGS = Durability.EVERYSEC.directives();

  /** Fills one contender's column of the table. */
  interface Column {
    void measure(Contender contender, Resources resources) throws IOException, InterruptedException;
  }

  @Option(names = "--connections", description = "Number of clients, unless the load defines it.")
  int connections = 50;

  ReplicationCommand() {}

  ReplicationCommand(String... defaultContenders) {
    super(defaultContenders);
  }

  /** Measures one contender after the other. */
  final void inTurn(List<Contender> contenders, Column column)
      throws IOException, InterruptedException {
    for (Contender contender : contenders) {
      table.contender(contender.title());
      try (Resources resources = new Resources()) {
        column.measure(contender, resources);
      }
    }
  }

  /** The first contender, which is the only one where a benchmark needs Millrace. */
  final Contender millrace() {
    return lineup.all().getFirst();
  }

  /** Sets every key once, to an incompressible value. */
  final void fill(RunningServer server, long keys, int valueBytes) throws IOException {
    progress.println(format("%s: writing %,d keys", server.title(), keys));
    server.client().fill(keys, ValueDraw.incompressible(valueBytes));
    server.client().requireKeyCount(keys);
  }

  /** Clients that overwrite random keys at full speed. */
  final ClosedLoop overwrites(RunningServer server, int pipeline, long keys, int valueBytes) {
    String value = ValueDraw.incompressible(valueBytes);
    return new ClosedLoop(
        server.plainPort(), connections, pipeline, Form.SET, value, KeyDraw.uniform(keys));
  }

  /** Gives a peer this backlog, and no limit on its replica's output buffer. */
  static List<String> wholeOutageInMemory(String backlog) {
    return Contender.words(
        "--repl-backlog-size " + backlog + " --client-output-buffer-limit replica 0 0 0");
  }
}
