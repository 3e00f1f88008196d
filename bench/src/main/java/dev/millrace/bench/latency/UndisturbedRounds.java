package dev.millrace.bench.latency;

import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.comparison.Turn;
import dev.millrace.bench.servers.Saves;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Measures the servers one at a time, in random order.
 *
 * <p>A background save or AOF rewrite on the measured server counts toward its result. A save or
 * rewrite on any other server disturbs the measurement, which is then repeated.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class UndisturbedRounds<S extends Saver> {
  private static final int ATTEMPTS_MAX = 5;

  private final List<S> servers;
  private final RandomGenerator random;
  private final Map<String, Integer> turnsWithOwnSave = new TreeMap<>();
  private int repeated;

  UndisturbedRounds(List<S> servers, RandomGenerator random) {
    this.servers = servers;
    this.random = random;
  }

  /** Measures each of the given servers once, and returns the samples by server title. */
  Map<String, Sample> runRound(List<S> measured, Turn<S> turn)
      throws IOException, InterruptedException {
    List<S> order = new ArrayList<>(measured);
    Collections.shuffle(order, random);
    return Turn.round(order, Saver::title, target -> takeUndisturbed(target, turn));
  }

  private Sample takeUndisturbed(S target, Turn<S> turn) throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      List<Saves> before = new ArrayList<>();
      for (S server : servers) {
        before.add(server.awaitNoSave());
      }
      Sample sample = turn.take(target);
      List<String> saved = savedSince(before);
      boolean hasSaved = saved.remove(target.title());
      if (saved.isEmpty()) {
        if (hasSaved) {
          turnsWithOwnSave.merge(target.title(), 1, Integer::sum);
        }
        return sample;
      }
      if (attempt == ATTEMPTS_MAX) {
        throw new IOException(
            "%d turns of %s in a row were disturbed by background saves, the last by %s"
                .formatted(ATTEMPTS_MAX, target.title(), String.join(", ", saved)));
      }
      repeated++;
    }
  }

  private List<String> savedSince(List<Saves> before) throws IOException {
    List<String> titles = new ArrayList<>();
    for (int i = 0; i < servers.size(); i++) {
      if (servers.get(i).saves().anySince(before.get(i))) {
        titles.add(servers.get(i).title());
      }
    }
    return titles;
  }

  /** Describes how background saves affected the measurements, for the report. */
  String describe() {
    List<String> own = new ArrayList<>();
    turnsWithOwnSave.forEach((title, count) -> own.add(count + " of " + title));
    return "Turns repeated because another server saved: %d. Turns that include the server's own save: %s."
        .formatted(repeated, own.isEmpty() ? "0" : String.join(", ", own));
  }
}
