package dev.millrace.engine.simulation.scenario;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A reference model that knows the expected dataset for every replication ID and offset.
 * Observations of the servers are collected during the run and checked afterwards, so that each
 * {@link History} is replayed only once.
 */
final class Model {

  /** The database number reserved for clients' direct writes to replicas. */
  static final int LOCAL_DATABASE = 5;

  /**
   * Compares something observed on a server, such as a reply, with the expected dataset. The
   * comparison runs after the simulation has ended.
   */
  interface Claim {
    /**
     * Runs the check. Returns a description of the mismatch, or an empty string if there is none.
     *
     * @param scratch a spare dataset that the check may modify freely
     */
    String against(Expected expected, Reference scratch) throws IOException;
  }

  /** The data that a server should hold at one replication offset. */
  static final class Expected {
    final Reference dataset = new Reference();
    private @Nullable Map<String, String> keys;

    /**
     * Compares the given keys and values with the expected dataset. Returns a description of the
     * first difference, or an empty string if they match.
     */
    String differenceTo(Map<String, String> found, boolean ignoresLocal) {
      if (keys == null) {
        keys = dataset.keys();
      }
      TreeSet<String> names = new TreeSet<>(keys.keySet());
      names.addAll(found.keySet());
      for (String name : names) {
        if (!Objects.equals(keys.get(name), found.get(name))
            && !(ignoresLocal && name.startsWith(LOCAL_DATABASE + "/"))) {
          return "other data than the model: %s is %s, and should be %s"
              .formatted(name, found.get(name), keys.get(name));
        }
      }
      return "";
    }
  }

  private record Observation(Check check, String what, long offset, Claim claim) {}

  /** An RDB file, and a check of its dataset and its aux fields. */
  private record Snapshot(byte[] rdb, BiConsumer<Reference, Map<String, String>> check) {}

  private final Tally tally;
  private final List<Snapshot> snapshots = new ArrayList<>();
  private final Map<String, History> histories = new HashMap<>();
  private final Map<History, List<Observation>> observations = new LinkedHashMap<>();

  Model(Tally tally) {
    this.tally = tally;
  }

  /**
   * Returns the {@link History} of a master's current replication ID. Creates the history if the ID
   * is new.
   */
  History historyOf(ReplicationHistory ids, long offset) {
    return histories.computeIfAbsent(
        ids.id().hex(), _ -> new History(parentOf(ids, offset), offset));
  }

  /** Returns the offset after the command whose last argument is this unique value. */
  long offsetAfter(String value) {
    return histories.values().stream()
        .flatMapToLong(history -> history.offsetsAfter(value))
        .findAny()
        .orElseThrow();
  }

  /** Rounds an offset down to the end of a command or transaction. */
  long lastBoundary(String id, long offset) {
    History named = histories.get(id);
    History history = named == null ? null : named.at(offset);
    return history == null ? offset : history.lastBoundary(offset);
  }

  private @Nullable History parentOf(ReplicationHistory ids, long offset) {
    for (ReplicationHistory.Earlier earlier : ids.earlier()) {
      History known = histories.get(earlier.id().hex());
      if (known != null && earlier.validUpTo() >= offset && known.at(offset) != null) {
        return known;
      }
    }
    return null;
  }

  /**
   * Queues a comparison between a server's data and the data expected at the given replication ID
   * and offset. {@link #verify} runs the comparison after the simulation. This method throws
   * immediately if the offset is inside a command or transaction.
   *
   * @param what the prefix of the failure message
   */
  void observe(Check check, String what, String id, long offset, Claim claim) {
    History named = histories.get(id);
    History history = named == null ? null : named.at(offset);
    if (history == null) {
      tally.countSkipped(check, "no stream has made the dataset");
      return;
    }
    String where = what + " at offset " + offset + " of " + id.substring(0, 8) + " ";
    if (!history.isBetweenUnits(offset)) {
      throw new AssertionError(where + "a part of a command or of a transaction");
    }
    observations
        .computeIfAbsent(history, _ -> new ArrayList<>())
        .add(new Observation(check, where, offset, claim));
  }

  /** Queues a check of the dataset in an RDB file, which a simulated thread cannot load. */
  void inspect(byte[] rdb, Consumer<Reference> check) {
    snapshots.add(new Snapshot(rdb, (dataset, _) -> check.accept(dataset)));
  }

  /** Queues a comparison of an RDB file with the dataset at the position that its header names. */
  void observeSnapshot(String what, byte[] rdb, boolean ignoresLocal) {
    BiConsumer<Reference, Map<String, String>> check =
        (dataset, aux) -> {
          Map<String, String> keys = dataset.keys();
          observe(
              Check.SNAPSHOT_DATA,
              what,
              aux.getOrDefault("repl-id", ""),
              Long.parseLong(aux.getOrDefault("repl-offset", "0")),
              (expected, _) -> expected.differenceTo(keys, ignoresLocal));
        };
    snapshots.add(new Snapshot(rdb, check));
  }

  /**
   * Compares all replies and datasets recorded by {@link #observe} with the expected data. Call
   * this method after the simulation has ended.
   */
  void verify() throws IOException {
    Expected expected = new Expected();
    try (Reference dataset = expected.dataset;
        Reference scratch = new Reference()) {
      for (Snapshot snapshot : snapshots) {
        scratch.clear();
        snapshot.check.accept(scratch, scratch.load(snapshot.rdb));
      }
      for (Map.Entry<History, List<Observation>> each : observations.entrySet()) {
        each.getValue().sort(Comparator.comparingLong(Observation::offset));
        long offset = each.getValue().getFirst().offset;
        dataset.clear();
        each.getKey().build(dataset, offset);
        expected.keys = null;
        for (Observation observation : each.getValue()) {
          if (observation.offset > offset) {
            each.getKey().advance(dataset, offset, observation.offset);
            offset = observation.offset;
            expected.keys = null;
          }
          String mismatch = observation.claim.against(expected, scratch);
          if (!mismatch.isEmpty()) {
            throw new AssertionError(observation.what + mismatch);
          }
          if (observation.check != Check.READ) {
            tally.countRun(observation.check);
          }
        }
      }
    }
  }
}
