package dev.millrace.engine.consensus.member;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A linearizability checker for a single register: each operation must appear to take effect
 * atomically between its invocation and its response.
 *
 * <p>Every write must have a value of its own, so no search is needed. A write and the reads of its
 * value are adjacent in any valid order. Such an order exists unless a read ends before its write
 * begins, or two values must each precede the other.
 */
public final class Linearizability {
  /** Summarizes the operations on one value. */
  private record Span(long firstResponse, long lastInvocation) {
    Span with(Operation read) {
      return new Span(
          Math.min(firstResponse, read.returned()), Math.max(lastInvocation, read.invoked()));
    }

    boolean mustPrecede(Span other) {
      return firstResponse <= other.lastInvocation;
    }
  }

  private Linearizability() {}

  /** Whether the history is linearizable, starting from an empty register. */
  public static boolean holds(List<Operation> history) {
    Map<@Nullable String, Operation> writes = new HashMap<>();
    writes.put(null, new Operation(Long.MIN_VALUE, Long.MIN_VALUE, null, null));
    for (Operation each : history) {
      if (each.written() != null && writes.put(each.written(), each) != null) {
        throw new IllegalArgumentException(each.written() + " is written twice");
      }
    }
    Map<Operation, Span> spans = new HashMap<>();
    writes.values().forEach(write -> spans.put(write, new Span(write.returned(), write.invoked())));
    for (Operation each : history) {
      if (each.written() == null && each.returned() != Long.MAX_VALUE) {
        Operation write = writes.get(each.read());
        if (write == null || each.returned() <= write.invoked()) {
          return false;
        }
        spans.computeIfPresent(write, (_, span) -> span.with(each));
      }
    }
    return canBeOrdered(List.copyOf(spans.values()));
  }

  private static boolean canBeOrdered(List<Span> spans) {
    for (int i = 0; i < spans.size(); i++) {
      for (int j = 0; j < i; j++) {
        if (spans.get(i).mustPrecede(spans.get(j)) && spans.get(j).mustPrecede(spans.get(i))) {
          return false;
        }
      }
    }
    return true;
  }
}
