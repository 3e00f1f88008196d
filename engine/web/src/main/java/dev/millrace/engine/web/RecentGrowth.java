package dev.millrace.engine.web;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * How much a counter of INFO has grown lately, like Prometheus's {@code increase}. It holds at most
 * one entry for each sample in its window.
 *
 * <p>Owned by: http thread.
 */
final class RecentGrowth {
  private record Step(long atMillis, double amount) {}

  private final String field;
  private final Duration window;
  private final Deque<Step> steps = new ArrayDeque<>();
  private double previous = Double.NaN;

  RecentGrowth(String field, Duration window) {
    this.field = field;
    this.window = window;
  }

  void sample(Facts facts) {
    double value = facts.info().value(field);
    if (value > previous) {
      steps.addLast(new Step(facts.nowMillis(), value - previous));
    }
    previous = value;
    while (!steps.isEmpty() && facts.nowMillis() - steps.getFirst().atMillis >= window.toMillis()) {
      steps.removeFirst();
    }
  }

  double total() {
    return steps.stream().mapToDouble(Step::amount).sum();
  }

  double perSecond() {
    return total() / window.toSeconds();
  }
}
