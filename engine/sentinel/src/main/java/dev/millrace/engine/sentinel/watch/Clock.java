package dev.millrace.engine.sentinel.watch;

import java.util.EnumMap;
import java.util.Map;

/** The time in milliseconds, and the Sentinel's timing parameters. */
final class Clock {
  /** A timestamp meaning "never". It is so far in the past that every timeout has expired. */
  static final long NEVER = Long.MIN_VALUE / 2;

  private final World world;
  private final Map<Period, Long> periods = new EnumMap<>(Period.class);
  private long lastSystemMillis;
  private long correctionMillis;

  Clock(World world) {
    this.world = world;
    this.lastSystemMillis = world.now();
  }

  /**
   * The system time, adjusted never to go backwards, so that past events cannot appear to be in the
   * future.
   */
  long now() {
    long now = world.now();
    correctionMillis += Math.max(0, lastSystemMillis - now);
    lastSystemMillis = now;
    return now + correctionMillis;
  }

  /** The time elapsed since {@code moment}. */
  long since(long moment) {
    return now() - moment;
  }

  long period(Period which) {
    return periods.getOrDefault(which, which.defaultMillis());
  }

  void period(Period which, long millis) {
    periods.put(which, millis);
  }
}
