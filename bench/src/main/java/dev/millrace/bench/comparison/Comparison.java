package dev.millrace.bench.comparison;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * The measurements of one workload. In each round, every server is measured once. Servers are
 * compared within each round, and those ratios are then summarized. A temporary slowdown of the
 * machine therefore does not distort the result.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class Comparison {
  private static final double LISTED_THREAD_SHARE_MIN = 0.02;

  private final String title;
  private final List<String> peers;
  private final List<Map<String, Sample>> rounds = new ArrayList<>();

  /** Creates an empty comparison. {@code peers} holds the titles of the baseline servers. */
  public Comparison(String title, List<String> peers) {
    this.title = title;
    this.peers = peers;
  }

  public String title() {
    return title;
  }

  /** Adds one round of measurements, with one sample per server. */
  public void add(Map<String, Sample> round) {
    rounds.add(new HashMap<>(round));
  }

  public int rounds() {
    return rounds.size();
  }

  /** Whether the server with this title was measured on this workload. */
  public boolean has(String contender) {
    return rounds.getFirst().containsKey(contender);
  }

  public List<Sample> samples(String contender) {
    return rounds.stream().map(round -> Objects.requireNonNull(round.get(contender))).toList();
  }

  public double median(String contender, ToDoubleFunction<Sample> figure) {
    return Quartiles.of(samples(contender).stream().mapToDouble(figure)).median();
  }

  /**
   * Lists a server's busiest threads by their mean CPU time, divided by what {@code unit} returns
   * for each sample. A median would hide a thread that is active in only a few samples.
   */
  public String busiestThreads(String contender, ToDoubleFunction<Sample> unit) {
    Map<String, Double> means = new TreeMap<>();
    for (Sample sample : samples(contender)) {
      double divisor = unit.applyAsDouble(sample) * rounds();
      sample
          .threadNanos()
          .forEach((name, nanos) -> means.merge(name, nanos / divisor, Double::sum));
    }
    double total = means.values().stream().mapToDouble(Double::doubleValue).sum();
    return Markdown.largestFirst(means, LISTED_THREAD_SHARE_MIN * total);
  }

  /**
   * Returns the reference server with the best median over all rounds. We do not pick the best
   * server per round, because that would favor lucky outliers.
   */
  public String bestPeer(Figure figure) {
    return peers.stream()
        .min(Comparator.comparingDouble(peer -> figure.rank(median(peer, figure::of))))
        .orElseThrow();
  }

  public Quartiles ratio(String contender, String other, Figure figure) {
    List<Sample> ours = samples(contender);
    List<Sample> theirs = samples(other);
    return Quartiles.of(
        IntStream.range(0, rounds.size())
            .mapToDouble(i -> figure.of(ours.get(i)) / figure.of(theirs.get(i))));
  }

  public Quartiles ratioToBestPeer(String contender, Figure figure) {
    return ratio(contender, bestPeer(figure), figure);
  }
}
