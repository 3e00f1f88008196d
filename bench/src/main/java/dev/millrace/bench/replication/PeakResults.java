package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Digits;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Quartiles;
import dev.millrace.bench.comparison.RatioSummary;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;

/**
 * The runs of a {@link SustainedPeak}, and their medians and ratios. Each step rounds as the report
 * prints, so that a reader who repeats the next step gets the same result.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class PeakResults {
  static final int RATIO_DECIMALS = 2;

  final Lineup lineup;
  private final Map<PeakLoad, Map<String, List<PeakRun>>> runs = new EnumMap<>(PeakLoad.class);

  PeakResults(Lineup lineup) {
    this.lineup = lineup;
  }

  void add(PeakLoad load, String server, PeakRun run) {
    runs.computeIfAbsent(load, _ -> new LinkedHashMap<>())
        .computeIfAbsent(server, _ -> new ArrayList<>())
        .add(run);
  }

  /** The runs of each server that has any. */
  Map<String, List<PeakRun>> runs(PeakLoad load) {
    return runs.getOrDefault(load, Map.of());
  }

  /** The loads that every server of the lineup has run. */
  List<PeakLoad> comparedLoads() {
    return runs.keySet().stream()
        .filter(load -> runs(load).keySet().containsAll(lineup.titles()))
        .toList();
  }

  /** Leaves out disturbed runs, unless there are no others. */
  static List<PeakRun> counted(List<PeakRun> all) {
    List<PeakRun> calm = all.stream().filter(run -> !run.isDisturbed()).toList();
    return calm.isEmpty() ? all : calm;
  }

  /** Whether a ratio of this load rests on disturbed runs. */
  boolean isDisturbed(PeakLoad load) {
    return lineup.titles().stream()
        .anyMatch(server -> runs(load, server).stream().allMatch(PeakRun::isDisturbed));
  }

  /** The median of the counted runs. Full syncs and file sizes cover all runs. */
  double figure(PeakLoad load, String server, PeakFigure figure) {
    List<PeakRun> all = runs(load, server);
    return figure.rounded(
        switch (figure) {
          case FULL_SYNCS -> values(all, figure).sum();
          case FILES -> values(all, figure).max().orElseThrow();
          default -> Quartiles.of(values(counted(all), figure)).median();
        });
  }

  /** The ratio to the peer that is better in this figure. */
  double ratio(PeakLoad load, String server, PeakFigure figure) {
    DoubleStream peers =
        lineup.peerTitles().stream().mapToDouble(peer -> figure(load, peer, figure));
    double better = (figure.isHigherBetter() ? peers.max() : peers.min()).orElseThrow();
    return Digits.rounded(figure(load, server, figure) / better, RATIO_DECIMALS);
  }

  /** Has no loads and no numbers if no application's load was compared. */
  RatioSummary summary(String server, PeakFigure figure) {
    return RatioSummary.of(
        comparedLoads().stream()
            .filter(PeakLoad::isApplication)
            .mapToDouble(load -> ratio(load, server, figure)));
  }

  /** The title of the first peer when it runs with rare rewrites. */
  String rareRewriter() {
    return lineup.peerTitles().getFirst() + ReplicaComparison.RARE_REWRITES;
  }

  /** The ratio of a server's rate to that of the {@link #rareRewriter}. */
  double ratioToRareRewriter(PeakLoad load, String server) {
    return Digits.rounded(
        figure(load, server, PeakFigure.RATE) / figure(load, rareRewriter(), PeakFigure.RATE),
        RATIO_DECIMALS);
  }

  /** What the ratios refer to. */
  String reference() {
    List<String> peers = lineup.peerTitles();
    return peers.size() == 1 ? peers.getFirst() : "best peer";
  }

  private List<PeakRun> runs(PeakLoad load, String server) {
    return runs(load).getOrDefault(server, List.of());
  }

  private static DoubleStream values(List<PeakRun> runs, PeakFigure figure) {
    return runs.stream().mapToDouble(run -> run.get(figure));
  }
}
