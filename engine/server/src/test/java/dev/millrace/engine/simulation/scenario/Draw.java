package dev.millrace.engine.simulation.scenario;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** A source of random choices for one simulated task. */
public record Draw(SplittableRandom random) {
  public Draw split() {
    return new Draw(random.split());
  }

  public boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }

  /** Returns a uniformly distributed integer from {@code min} to {@code max}, inclusive. */
  public int between(int min, int max) {
    return random.nextInt(min, max + 1);
  }

  /** Returns a log-uniformly distributed integer from {@code min} to {@code max}, inclusive. */
  public int logUniform(int min, int max) {
    return (int) Math.round(min * StrictMath.pow((double) max / min, random.nextDouble()));
  }

  public Duration millis(int min, int max) {
    return Duration.ofMillis(logUniform(min, max));
  }

  public <T> T of(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  public String of(String... choices) {
    return of(List.of(choices));
  }

  /**
   * Returns a random non-empty subset. Each run uses this to enable only a few features, which it
   * then exercises more deeply (swarm testing).
   */
  public <T> List<T> someOf(List<T> all) {
    int cases = between(2, 3);
    List<T> some = all.stream().filter(_ -> oneIn(cases)).toList();
    return some.isEmpty() ? List.of(of(all)) : some;
  }
}
