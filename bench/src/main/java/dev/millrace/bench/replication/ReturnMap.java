package dev.millrace.bench.replication;

import static dev.millrace.bench.comparison.Markdown.format;

import dev.millrace.bench.comparison.Digits;
import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.servers.Contender;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The results of {@link Returns}, with one row per cell. Ratios compare the first server with the
 * first peer.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class ReturnMap {
  static final String CURRENT = "current, s";
  static final String COMPLETE = "history complete, s";
  static final String SENT = "MB sent";
  static final String BASE_FIRST = "base first";
  static final String FULL_SYNCS = "full syncs";
  static final String MISSING = "MB missing";

  /** A return is not awaited for longer. */
  static final int SECONDS_MAX = 300;

  /**
   * One kind of return.
   *
   * @param outage the missed writes, as a multiple of the dataset
   * @param linkMegabits 0 for loopback
   */
  record Cell(int datasetMegabytes, double outage, int linkMegabits) {
    long linkBytesPerSecond() {
      return linkMegabits * 1_000_000L / 8;
    }

    /** Whether the link cannot carry the missed writes, or a full sync, in time. */
    boolean isTooLong() {
      double bytes = datasetMegabytes * 1e6 * Math.max(1, outage);
      return linkMegabits > 0 && bytes / linkBytesPerSecond() > SECONDS_MAX;
    }

    private List<String> words() {
      return List.of(
          format("%,d MB", datasetMegabytes),
          BigDecimal.valueOf(outage).stripTrailingZeros().toPlainString() + " ×",
          linkMegabits == 0 ? "loopback" : format("%,d Mbit/s", linkMegabits));
    }

    String title() {
      return format("a dataset of %s, an outage of %s, %s", words().toArray());
    }
  }

  private final Lineup lineup;
  private final Map<Cell, Map<String, List<Figures>>> runs = new LinkedHashMap<>();

  ReturnMap(Lineup lineup) {
    this.lineup = lineup;
  }

  void add(Cell cell, Contender server, Figures run) {
    runs.computeIfAbsent(cell, _ -> new HashMap<>())
        .computeIfAbsent(server.title(), _ -> new ArrayList<>())
        .add(run);
  }

  private Figures medians(Cell cell, Contender server) {
    List<Figures> own = runs.getOrDefault(cell, Map.of()).get(server.title());
    return own == null ? new Figures() : Figures.medians(own);
  }

  /** Not a number without a peer, or if neither server became current. */
  private double speed(Cell cell) {
    if (lineup.peers().isEmpty()) {
      return Double.NaN;
    }
    double ours = medians(cell, lineup.all().getFirst()).get(CURRENT);
    double theirs = medians(cell, lineup.peers().getFirst()).get(CURRENT);
    return Math.min(ours, theirs) >= SECONDS_MAX ? Double.NaN : theirs / ours;
  }

  String markdown() {
    List<String> head = new ArrayList<>(List.of("dataset", "outage", "link"));
    for (Contender server : lineup.all()) {
      columns(server).forEach(column -> head.add(server.title() + ": " + column));
    }
    head.add("speed, to the peer's");
    List<String> rows = runs.keySet().stream().map(this::row).toList();
    return Markdown.table("Returns", String.join(" | ", head), rows) + worst();
  }

  private List<String> columns(Contender server) {
    // Redis 8 does not count the bytes of a diskless full sync.
    return lineup.runsPeer(server) ? List.of(CURRENT) : List.of(CURRENT, COMPLETE, "by", SENT);
  }

  private String row(Cell cell) {
    List<String> row = new ArrayList<>(cell.words());
    for (Contender server : lineup.all()) {
      columns(server).forEach(column -> row.add(text(medians(cell, server), column)));
    }
    row.add(Digits.text(speed(cell), 2));
    return String.join(" | ", row);
  }

  private static String text(Figures run, String column) {
    if (run.titles().isEmpty()) {
      return "–";
    }
    return switch (column) {
      case SENT -> run.text(SENT);
      case CURRENT -> seconds(run, CURRENT);
      case COMPLETE ->
          seconds(run, COMPLETE)
              + (run.get(MISSING) > 0 ? " (lacks " + run.text(MISSING) + " MB)" : "");
      default ->
          run.get(FULL_SYNCS) > 0 ? "full sync" : run.get(BASE_FIRST) > 0 ? BASE_FIRST : "replay";
    };
  }

  private static String seconds(Figures run, String title) {
    return run.get(title) >= SECONDS_MAX ? "over " + SECONDS_MAX : run.text(title);
  }

  /** One line for the progress of a run. */
  String describe(Contender server, Figures run) {
    return columns(server).stream()
        .map(column -> column + " " + text(run, column))
        .collect(Collectors.joining("; "));
  }

  private String worst() {
    return runs.keySet().stream()
        .filter(cell -> !Double.isNaN(speed(cell)))
        .min(Comparator.comparingDouble(this::speed))
        .map(cell ->
            "\nThe worst cell is "
                + cell.title()
                + ": "
                + currentAfter(cell, lineup.all().getFirst())
                + ", and "
                + currentAfter(cell, lineup.peers().getFirst())
                + ".\n")
        .orElse("");
  }

  private String currentAfter(Cell cell, Contender server) {
    return server.title() + " is current after " + seconds(medians(cell, server), CURRENT) + " s";
  }
}
