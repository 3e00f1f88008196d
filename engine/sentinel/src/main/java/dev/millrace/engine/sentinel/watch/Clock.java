package dev.millrace.engine.sentinel.watch;

import java.util.EnumMap;
import java.util.Map;

/** The time in milliseconds, and the Sentinel's timing parameters. */
final class Clock {
  /** A timestamp meaning "never". It is so far in the past that every timeout has expired. */
  static final long NEVER = Long.MIN_VALUE / 2;

  private final World world;
  private final Map<Period, Long> periods = new EnumMap<>(Period.class);
  private final long originMillis;

  Clock(World world) {
    this.world = world;
    this.originMillis = world.now() - world.monotonicMillis();
  }

  /**
   * The system time at startup, plus the time elapsed since. Other Sentinels rely on our durations,
   * so a clock jump must not change them.
   */
  long now() {
    return originMillis + world.monotonicMillis();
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
