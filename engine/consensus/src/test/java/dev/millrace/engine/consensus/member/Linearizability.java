package dev.millrace.engine.consensus.member;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A linearizability checker for a single register: each operation must appear to take effect
 * atomically between its invocation and its response.
 *
 * <p>Uses the Wing and Gong search with Lowe's memoization, which skips states that have the same
 * linearized operations and the same value.
 */
public final class Linearizability {
  /** The invocation or response of an operation, in a time-ordered linked list. */
  private static final class Event {
    final int number;
    final Operation operation;
    final boolean isEnd;
    @Nullable Event end;
    @Nullable Event before;
    @Nullable Event after;

    Event(int number, Operation operation, boolean isEnd) {
      this.number = number;
      this.operation = operation;
      this.isEnd = isEnd;
    }

    long time() {
      return isEnd ? operation.returned() : operation.invoked();
    }

    void unlink() {
      Event previous = Objects.requireNonNull(before);
      previous.after = after;
      if (after != null) {
        after.before = previous;
      }
    }

    void relink() {
      Objects.requireNonNull(before).after = this;
      if (after != null) {
        after.before = this;
      }
    }
  }

  private record Step(Event call, @Nullable String valueBefore) {}

  private record State(BitSet done, @Nullable String value) {}

  private Linearizability() {}

  /** Whether the history is linearizable, starting from an empty register. */
  public static boolean holds(List<Operation> history) {
    Event head = eventsOf(history);
    BitSet done = new BitSet();
    Set<State> tried = new HashSet<>();
    ArrayDeque<Step> steps = new ArrayDeque<>();
    String value = null;
    Event at = head.after;
    while (head.after != null) {
      if (at == null || at.isEnd) {
        // Dead end: the search has reached the response of an operation that is not linearized yet.
        // An operation cannot take effect after its response, so backtrack one step.
        if (steps.isEmpty()) {
          return false;
        }
        Step last = steps.pop();
        value = last.valueBefore();
        done.clear(last.call().number);
        Objects.requireNonNull(last.call().end).relink();
        last.call().relink();
        at = last.call().after;
        continue;
      }
      Operation candidate = at.operation;
      boolean isPossible = candidate.written() != null || isReadOf(candidate, value);
      if (isPossible) {
        String next = candidate.written() != null ? candidate.written() : value;
        done.set(at.number);
        if (tried.add(new State((BitSet) done.clone(), next))) {
          steps.push(new Step(at, value));
          value = next;
          at.unlink();
          Objects.requireNonNull(at.end).unlink();
          at = head.after;
          continue;
        }
        done.clear(at.number);
      }
      at = at.after;
    }
    return true;
  }

  private static boolean isReadOf(Operation candidate, @Nullable String value) {
    return candidate.returned() == Long.MAX_VALUE || Objects.equals(candidate.read(), value);
  }

  private static Event eventsOf(List<Operation> history) {
    List<Event> all = new ArrayList<>();
    for (int i = 0; i < history.size(); i++) {
      Event call = new Event(i, history.get(i), false);
      Event end = new Event(i, history.get(i), true);
      call.end = end;
      all.add(call);
      all.add(end);
    }
    // On equal timestamps, order responses before invocations.
    all.sort(Comparator.comparingLong(Event::time).thenComparing(event -> !event.isEnd));
    Event head = new Event(-1, new Operation(0, 0, null, null), false);
    Event last = head;
    for (Event event : all) {
      last.after = event;
      event.before = last;
      last = event;
    }
    return head;
  }
}
