package dev.millrace.tools.combinations;

import static java.util.function.Predicate.not;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Records every write that clients send, and uses that record to check whether a dataset is valid
 * for a given time. A write either appends its own sequence number to a key, or deletes the key. A
 * value such as "1,2,4," therefore shows whether writes were lost, duplicated or reordered.
 *
 * <p>Thread-safe.
 */
final class Model {
  /** The special write number that stands for a DEL. */
  static final int DELETE = -1;

  /** Used in place of the acknowledgement time if a write was never acknowledged. */
  static final long NEVER = Long.MAX_VALUE;

  /**
   * A write's timestamp may be up to this many milliseconds before the client sent it. The server
   * timestamps writes with the start time of the current event loop iteration, and an iteration can
   * be long on a busy machine.
   */
  static final long ROUND_MILLIS_MAX = 200;

  record Write(int number, String node, long sentMillis, long acknowledgedMillis) {}

  /**
   * Permits the loss of some writes because a node failed at {@code failedMillis}. Writes that the
   * node acknowledged between {@code fromMillis} and {@code toMillis} may be missing. This does not
   * apply when a backup is restored to a time before the failure.
   */
  record Loss(String node, long failedMillis, long fromMillis, long toMillis) {
    boolean covers(Write write, long atMillis) {
      return atMillis >= failedMillis
          && write.node().equals(node)
          && write.acknowledgedMillis() >= fromMillis
          && write.sentMillis() <= toMillis;
    }
  }

  private final Map<String, List<Write>> writes = new TreeMap<>();
  private final List<Loss> losses = new ArrayList<>();

  synchronized void add(String key, Write write) {
    writes.computeIfAbsent(key, _ -> new ArrayList<>()).add(write);
  }

  synchronized void allow(Loss loss) {
    losses.add(loss);
  }

  /**
   * Checks a dataset as of the given time. Returns one message for each key whose value the
   * recorded writes cannot explain. The message has the key, its value and its writes.
   */
  synchronized List<String> violations(Map<String, String> dataset, long atMillis) {
    Set<String> keys = new TreeSet<>(writes.keySet());
    keys.addAll(dataset.keySet());
    return keys.stream()
        .filter(key -> !isPossible(key, dataset.getOrDefault(key, ""), atMillis))
        .map(key -> key + " is " + dataset.get(key) + " after " + describe(key, atMillis))
        .toList();
  }

  private boolean isPossible(String key, String value, long atMillis) {
    Deque<String> numbers =
        new ArrayDeque<>(Stream.of(value.split(",")).filter(not(String::isEmpty)).toList());
    for (Write write : sentBefore(key, atMillis).reversed()) {
      if (write.number() == DELETE && numbers.isEmpty()) {
        return true;
      } else if (Integer.toString(write.number()).equals(numbers.peekLast())) {
        numbers.removeLast();
      } else if (isCertain(write, atMillis)) {
        return false;
      }
    }
    return numbers.isEmpty();
  }

  private List<Write> sentBefore(String key, long atMillis) {
    return writes.getOrDefault(key, List.of()).stream()
        .filter(write -> write.sentMillis() <= atMillis + ROUND_MILLIS_MAX)
        .toList();
  }

  private boolean isCertain(Write write, long atMillis) {
    return write.acknowledgedMillis() < atMillis
        && losses.stream().noneMatch(loss -> loss.covers(write, atMillis));
  }

  private List<String> describe(String key, long atMillis) {
    return sentBefore(key, atMillis).stream()
        .map(write ->
            (write.number() == DELETE ? "DEL" : "" + write.number())
                + (isCertain(write, atMillis) ? "" : "?")
                + " at "
                + write.node()
                + " "
                + Instant.ofEpochMilli(write.sentMillis()))
        .toList();
  }
}
