package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.comparison.RatioSummary;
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
  static final String THREAD_RATIO = "the replica's busiest thread to the master's";

  enum Link {
    PLAIN,
    TLS
  }

  record Setup(String load, Link link, String server) {}

  private final Lineup lineup;
  private final Map<Setup, List<Figures>> runs = new LinkedHashMap<>();

  CatchUpResults(Lineup lineup) {
    this.lineup = lineup;
  }

  void add(Setup setup, Figures run) {
    runs.computeIfAbsent(setup, _ -> new ArrayList<>()).add(run);
  }

  boolean isEmpty() {
    return runs.isEmpty();
  }

  static String head(Figures run) {
    return "load | link | server" + Markdown.cells(run.titles(), title -> title);
  }

  static String row(Setup setup, Figures run) {
    String link = setup.link.name().toLowerCase(Locale.ROOT);
    return String.join(" | ", setup.load, link, setup.server)
        + Markdown.cells(run.titles(), run::text);
  }

  String markdown() {
    if (isEmpty()) {
      return "";
    }
    List<String> rows = new ArrayList<>();
    runs.forEach((setup, all) -> rows.add(row(setup, Figures.medians(all))));
    Figures first = runs.values().iterator().next().getFirst();
    StringBuilder all = new StringBuilder(Markdown.table("All figures", head(first), rows));
    lineup.ratedTitles().forEach(server -> all.append(rates(server)).append(costOfTls(server)));
    if (first.titles().contains(THREAD_RATIO)) {
      lineup.all().forEach(server -> all.append(threadRatios(server.title())));
    }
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
      double rate = median(new Setup(setup.load, Link.PLAIN, first), Outage.RATE);
      rows.add(setup.load + cell(rate / median(setup, Outage.RATE)));
    }
    return Markdown.table(
        "Compared with rare rewrites: MB/s", "load | " + first + " / " + rare, rows);
  }

  private String rates(String server) {
    return ratios(
        server, "rate to the best peer's", compared(server, Link.PLAIN).toList(), this::rateRatio);
  }

  private String threadRatios(String server) {
    List<Setup> own = runs.keySet().stream().filter(each -> each.server.equals(server)).toList();
    return ratios(
        server + " and its replica", THREAD_RATIO, own, each -> median(each, THREAD_RATIO));
  }

  private static String ratios(
      String title, String column, List<Setup> setups, ToDoubleFunction<Setup> ratio) {
    List<String> rows = new ArrayList<>();
    setups.forEach(setup -> rows.add(setup.load + cell(ratio.applyAsDouble(setup))));
    if (rows.size() > 1) {
      rows.add(
          "geometric mean"
              + cell(RatioSummary.of(setups.stream().mapToDouble(ratio)).geometricMean()));
    }
    return Markdown.table(title, "load | " + column, rows);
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
        + cell(median(setup, Outage.SECONDS) / median(plain, Outage.SECONDS))
        + cell(
            median(setup, Outage.MASTER_CPU)
                / ofPeers(setup, Outage.MASTER_CPU).min().orElseThrow());
  }

  /** The server's setups that every peer has run too. */
  private Stream<Setup> compared(String server, Link link) {
    return runs.keySet().stream()
        .filter(setup -> setup.server.equals(server) && setup.link == link)
        .filter(setup -> peers(setup).allMatch(runs::containsKey));
  }

  private double rateRatio(Setup setup) {
    return median(setup, Outage.RATE) / ofPeers(setup, Outage.RATE).max().orElseThrow();
  }

  private DoubleStream ofPeers(Setup setup, String figure) {
    return peers(setup).mapToDouble(peer -> median(peer, figure));
  }

  private Stream<Setup> peers(Setup setup) {
    return lineup.peerTitles().stream().map(peer -> new Setup(setup.load, setup.link, peer));
  }

  private double median(Setup setup, String figure) {
    return Figures.of(runs.getOrDefault(setup, List.of()), figure).median();
  }

  private static String cell(double ratio) {
    return " | " + PeakTables.ratio(ratio);
  }
}
