package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Digits;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.Quartiles;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/**
 * The runs of a {@link CatchUp}, and their medians and ratios as Markdown.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class CatchUpResults {
  static final String HEAD =
      "load | link | server | caught up after, s | MB/s | the master's CPU time, s"
          + " | the replica's CPU time, s | the replica's peak resident MB"
          + " | the replica's uptime before the outage, s";

  enum Link {
    PLAIN,
    TLS
  }

  record Setup(PeakLoad load, Link link, String server) {}

  /** Times are in seconds, the rate is in MB/s, and memory is in MB. */
  record Run(
      double seconds,
      double rate,
      double masterCpu,
      double replicaCpu,
      double resident,
      double uptime) {}

  private final Lineup lineup;
  private final Map<Setup, List<Run>> runs = new LinkedHashMap<>();

  CatchUpResults(Lineup lineup) {
    this.lineup = lineup;
  }

  void add(Setup setup, Run run) {
    runs.computeIfAbsent(setup, _ -> new ArrayList<>()).add(run);
  }

  static String row(Setup setup, Run run) {
    return String.join(
        " | ",
        setup.load.toString(),
        setup.link.name().toLowerCase(Locale.ROOT),
        setup.server,
        Digits.text(run.seconds, 2),
        Digits.text(run.rate, 1),
        Digits.text(run.masterCpu, 2),
        Digits.text(run.replicaCpu, 2),
        Digits.text(run.resident, 0),
        Digits.text(run.uptime, 0));
  }

  String markdown() {
    List<String> rows = runs.keySet().stream().map(setup -> row(setup, medians(setup))).toList();
    StringBuilder all = new StringBuilder(Markdown.table("All figures", HEAD, rows));
    lineup.ratedTitles().forEach(server -> all.append(rates(server)).append(costOfTls(server)));
    return all + rates(withStockReplica()) + rareRewrites();
  }

  /** The title of the first server when the first peer is its replica. */
  String withStockReplica() {
    return lineup.all().getFirst().title() + " with a stock replica";
  }

  private String rareRewrites() {
    String first = lineup.all().getFirst().title();
    String rare = lineup.peerTitles().getFirst() + ReplicaComparison.RARE_REWRITES;
    List<String> rows = new ArrayList<>();
    for (Setup setup : compared(rare, Link.PLAIN).toList()) {
      double rate = median(new Setup(setup.load, Link.PLAIN, first), Run::rate);
      rows.add(setup.load + cell(rate / median(setup, Run::rate)));
    }
    return Markdown.table(
        "Compared with rare rewrites: MB/s", "load | " + first + " / " + rare, rows);
  }

  private String rates(String server) {
    List<String> rows = new ArrayList<>();
    compared(server, Link.PLAIN).forEach(setup -> rows.add(setup.load + cell(rateRatio(setup))));
    if (rows.size() > 1) {
      RatioSummary summary =
          RatioSummary.of(compared(server, Link.PLAIN).mapToDouble(this::rateRatio));
      rows.add("geometric mean" + cell(summary.geometricMean()));
    }
    return Markdown.table(server, "load | rate to the best peer's", rows);
  }

  private String costOfTls(String server) {
    return Markdown.table(
        server + " over TLS",
        "load | rate to the best peer's | time to its own plain time | the master's CPU time to the best peer's",
        compared(server, Link.TLS).map(this::tlsRow).toList());
  }

  private String tlsRow(Setup setup) {
    Setup plain = new Setup(setup.load, Link.PLAIN, setup.server);
    return setup.load
        + cell(rateRatio(setup))
        + cell(median(setup, Run::seconds) / median(plain, Run::seconds))
        + cell(median(setup, Run::masterCpu) / ofPeers(setup, Run::masterCpu).min().orElseThrow());
  }

  /** The server's setups that every peer has run too. */
  private Stream<Setup> compared(String server, Link link) {
    return runs.keySet().stream()
        .filter(setup -> setup.server.equals(server) && setup.link == link)
        .filter(setup -> peers(setup).allMatch(runs::containsKey));
  }

  private double rateRatio(Setup setup) {
    return median(setup, Run::rate) / ofPeers(setup, Run::rate).max().orElseThrow();
  }

  private DoubleStream ofPeers(Setup setup, ToDoubleFunction<Run> figure) {
    return peers(setup).mapToDouble(peer -> median(peer, figure));
  }

  private Stream<Setup> peers(Setup setup) {
    return lineup.peerTitles().stream().map(peer -> new Setup(setup.load, setup.link, peer));
  }

  private Run medians(Setup setup) {
    return new Run(
        median(setup, Run::seconds),
        median(setup, Run::rate),
        median(setup, Run::masterCpu),
        median(setup, Run::replicaCpu),
        median(setup, Run::resident),
        median(setup, Run::uptime));
  }

  private double median(Setup setup, ToDoubleFunction<Run> figure) {
    return Quartiles.of(runs.getOrDefault(setup, List.of()).stream().mapToDouble(figure)).median();
  }

  private static String cell(double ratio) {
    return " | " + PeakTables.ratio(ratio);
  }
}
