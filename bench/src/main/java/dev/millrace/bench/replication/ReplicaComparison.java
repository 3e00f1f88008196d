package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.ComparisonCommand;
import dev.millrace.bench.comparison.Resources;
import dev.millrace.bench.comparison.RunningServer;
import dev.millrace.bench.comparison.Table;
import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.KeyDraw;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import dev.millrace.bench.servers.SizedVolume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import picocli.CommandLine.Option;

/** Compares masters, one after the other, that each have a replica of the same program. */
abstract class ReplicaComparison extends ComparisonCommand {
  /** Follows the title of a peer {@link #withRareRewrites}. */
  static final String RARE_REWRITES = ", rare rewrites";

  private static final int FILL_CLIENTS = 4;
  private static final int FILL_PIPELINE = 256;

  /** Fills one contender's column. */
  interface Measurement {
    void measure(RunningServer master) throws IOException, InterruptedException;
  }

  final Table table = new Table();

  @Option(
      names = "--volume-size",
      paramLabel = "MB",
      description = "Give each server a volume of this size, which needs root; 0: share the disk.")
  private int volumeMegabytes;

  ReplicaComparison(Contender checkout) {
    super(checkout);
  }

  /** Measures every contender. Those that run a peer's program also get {@code peerDirectives}. */
  void compare(List<String> peerDirectives, Measurement measurement)
      throws IOException, InterruptedException {
    for (Contender contender : lineup.all()) {
      table.contender(contender.title());
      List<String> settings = new ArrayList<>(Durability.EVERYSEC.directives());
      settings.addAll(lineup.runsPeer(contender) ? peerDirectives : List.of());
      try (Resources resources = new Resources()) {
        measurement.measure(start(contender, settings, resources));
      }
    }
  }

  RunningServer start(Contender contender, List<String> settings, Resources resources)
      throws IOException, InterruptedException {
    progress.println("measuring " + contender.title());
    List<String> directives = new ArrayList<>(List.of("--repl-diskless-sync-delay", "0"));
    directives.addAll(settings);
    return new RunningServer(contender, SizedVolume.prefix(volumeMegabytes), directives, resources);
  }

  /** The save points go too, because Millrace does not use them while it has an AOF. */
  static Contender withRareRewrites(Contender peer) {
    return peer.with(
        peer.title() + RARE_REWRITES, List.of("--auto-aof-rewrite-min-size", "1gb", "--save", ""));
  }

  /** Sets every key once, to an incompressible value. */
  static void fill(RunningServer master, int keys, int valueBytes) throws IOException {
    KeyDraw inOrder = LongStream.iterate(0, key -> (key + 1) % keys).iterator()::nextLong;
    String value = Contest.value(valueBytes);
    new ClosedLoop(master.plainPort(), FILL_CLIENTS, FILL_PIPELINE, Form.SET, value, inOrder)
        .run(keys);
    if (Long.parseLong(master.client().call("DBSIZE")) != keys) {
      throw new IOException(master.title() + " does not have the keys that were written");
    }
  }
}
