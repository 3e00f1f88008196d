package dev.millrace.engine.simulation.scenario;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** A source of random choices for one simulated task. */
record Draw(SplittableRandom random) {
  Draw split() {
    return new Draw(random.split());
  }

  boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }

  /** Returns a uniformly distributed integer from {@code least} to {@code most}, inclusive. */
  int between(int least, int most) {
    return random.nextInt(least, most + 1);
  }

  /** Returns a log-uniformly distributed integer from {@code least} to {@code most}, inclusive. */
  int scale(int least, int most) {
    return (int) Math.round(least * StrictMath.pow((double) most / least, random.nextDouble()));
  }

  Duration millis(int least, int most) {
    return Duration.ofMillis(scale(least, most));
  }

  <T> T of(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  String of(String... choices) {
    return of(List.of(choices));
  }

  /**
   * Returns a random non-empty subset. Each run uses this to enable only a few features, which it
   * then exercises more deeply (swarm testing).
   */
  <T> List<T> someOf(List<T> all) {
    int cases = between(2, 3);
    List<T> some = all.stream().filter(_ -> oneIn(cases)).toList();
    return some.isEmpty() ? List.of(of(all)) : some;
  }
}
