package dev.millrace.engine.web;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.ToDoubleFunction;

/**
 * How much a counter of INFO has grown lately, like Prometheus's {@code increase}. It holds at most
 * one entry for each sample in its window.
 *
 * <p>Owned by: http thread.
 */
final class RecentGrowth {
  private record Step(long atMillis, double amount) {}

  private final ToDoubleFunction<InfoReply> counter;
  private final Duration window;
  private final Deque<Step> steps = new ArrayDeque<>();
  private double previous = Double.NaN;

  RecentGrowth(String field, Duration window) {
    this(info -> info.value(field), window);
  }

  RecentGrowth(ToDoubleFunction<InfoReply> counter, Duration window) {
    this.counter = counter;
    this.window = window;
  }

  void sample(Facts facts) {
    double value = counter.applyAsDouble(facts.info());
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
