package dev.millrace.tools.compare;

import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Compares two datasets by SCAN and reads, while clients may write. It reads every key of the first
 * on both sides, and then looks for keys that only the second has. Its memory does not grow with
 * the number of keys.
 *
 * <p>Owned by: one thread.
 */
final class KeyComparison {
  private static final int BATCH_KEYS = 256;
  private static final int SUSPECTS_MAX = 8192;
  private static final long ROUND_PAUSE_MILLIS = 50;

  /** Waits until the writes that either side has applied have reached the other. */
  @FunctionalInterface
  interface CatchUp {
    void run() throws IOException, InterruptedException;
  }

  @FunctionalInterface
  private interface Batch {
    void accept(List<String> keys) throws IOException;
  }

  private final Side one;
  private final Side other;
  private final CatchUp catchUp;
  private final Differences differences;
  private final KeyReport report;
  private final Map<String, Suspect> suspects = new LinkedHashMap<>();
  private int database;

  KeyComparison(Side one, Side other, CatchUp catchUp, boolean hasStock, KeyReport report)
      throws IOException {
    this.one = one;
    this.other = other;
    this.catchUp = catchUp;
    this.report = report;
    List<String> estimated = info("timeseries", "ts_estimated_timestamps");
    differences = new Differences(hasStock, !Set.of("", "0").containsAll(estimated));
  }

  /** Returns the exit code. */
  int run() throws IOException, InterruptedException {
    catchUp.run();
    Set<Integer> databases = new TreeSet<>(Set.of(0));
    long keys = 0;
    for (Side side : List.of(one, other)) {
      Map<Integer, Long> sizes = side.databases();
      databases.addAll(sizes.keySet());
      keys += sizes.values().stream().mapToLong(Long::longValue).sum();
    }
    try (Work work = Work.begin("comparing the keys", keys)) {
      for (int number : databases) {
        if (number != database) {
          database = number;
          one.select(number);
          other.select(number);
        }
        scan(one, work, this::compare);
        scan(other, work, page -> compare(notOnFirst(page)));
        settle();
      }
    }
    return report.finish();
  }

  private void scan(Side side, Work work, Batch batch) throws IOException, InterruptedException {
    for (Node node : side.nodes()) {
      String cursor = "0";
      do {
        Answer page = node.call("SCAN", cursor, "COUNT", Integer.toString(BATCH_KEYS));
        cursor = page.get(0).text();
        batch.accept(page.get(1).items().stream().map(Answer::text).toList());
        work.advance(page.get(1).items().size());
        report.showProgress();
        if (suspects.size() >= SUSPECTS_MAX) {
          settle();
        }
      } while (Long.parseUnsignedLong(cursor) != 0);
    }
  }

  /** Includes the keys for which the first side has refused TYPE. */
  private List<String> notOnFirst(List<String> keys) throws IOException {
    return one.read(keys, KeyReader::readType).stream()
        .filter(reading -> reading.isMissing() || reading.failure != null)
        .map(reading -> reading.key)
        .toList();
  }

  private void compare(List<String> keys) throws IOException {
    List<Reading> first = one.read(keys, KeyReader::readAll);
    List<Reading> second = other.read(keys, KeyReader::readAll);
    for (int i = 0; i < keys.size(); i++) {
      Differences.Finding found = differences.between(first.get(i), second.get(i));
      if (found.verdict() != Verdict.EQUAL) {
        suspects.put(keys.get(i), new Suspect(first.get(i), second.get(i)));
      } else if (!first.get(i).isMissing()) {
        report.add(database, keys.get(i), found);
      }
    }
  }

  private void settle() throws IOException, InterruptedException {
    while (!suspects.isEmpty()) {
      List<String> writes = writeCounts();
      TimeUnit.MILLISECONDS.sleep(ROUND_PAUSE_MILLIS);
      List<Suspect> round = List.copyOf(suspects.values());
      for (List<Suspect> some : round.stream().gather(Gatherers.windowFixed(BATCH_KEYS)).toList()) {
        readAgain(some);
      }
      boolean wasQuiet = !writes.contains("") && writes.equals(writeCounts());
      for (Suspect suspect : round) {
        Differences.Finding found = suspect.conclusion(differences, wasQuiet);
        if (found != null) {
          report.add(database, suspect.key(), found);
          suspects.remove(suspect.key());
        }
      }
      report.showProgress();
    }
  }

  private void readAgain(List<Suspect> some) throws IOException, InterruptedException {
    List<String> keys = some.stream().map(Suspect::key).toList();
    catchUp.run();
    List<Reading> first = one.read(keys, KeyReader::readAll);
    catchUp.run();
    List<Reading> second = other.read(keys, KeyReader::readAll);
    for (int i = 0; i < keys.size(); i++) {
      some.get(i).update(first.get(i), second.get(i));
    }
  }

  private List<String> writeCounts() throws IOException {
    return info("persistence", "rdb_changes_since_last_save");
  }

  private List<String> info(String section, String field) throws IOException {
    return Stream.concat(one.info(section, field).stream(), other.info(section, field).stream())
        .toList();
  }
}
