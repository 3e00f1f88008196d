package dev.millrace.engine.web;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers which replicas have lately failed to gain on their master, like Prometheus's {@code
 * min_over_time}. One that keeps falling behind still gains in each lull of the writes.
 *
 * <p>Owned by: http thread.
 */
final class Setbacks {
  private final Duration window;
  private final Map<String, Long> lastMillis = new HashMap<>();

  Setbacks(Duration window) {
    this.window = window;
  }

  void sample(Map<String, Double> catchUpSecondsByReplica, long nowMillis) {
    lastMillis.values().removeIf(millis -> nowMillis - millis >= window.toMillis());
    catchUpSecondsByReplica.forEach((replica, seconds) -> {
      if (seconds < 0) {
        lastMillis.put(replica, nowMillis);
      }
    });
  }

  boolean hasRecent(String replica) {
    return lastMillis.containsKey(replica);
  }
}
