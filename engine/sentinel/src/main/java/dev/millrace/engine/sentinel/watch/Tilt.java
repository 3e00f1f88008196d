package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;

/**
 * TILT mode: detects a clock jump or a process stall. A stall makes all instances look
 * unresponsive, so failure detection and failovers are suspended for a while. As in Redis, a jump
 * has the same effect.
 */
final class Tilt {
  private final World world;
  private final Clock clock;
  private long tickedAt;
  private boolean isOn;
  private long since;

  Tilt(World world, Clock clock) {
    this.world = world;
    this.clock = clock;
    this.tickedAt = world.now();
  }

  /** Ignores the time since the last tick, so that startup does not trigger TILT. */
  void restart() {
    tickedAt = world.now();
  }

  void tick() {
    long now = world.now();
    long gap = now - tickedAt;
    tickedAt = now;
    if (gap < 0 || gap > clock.period(Period.TILT_TRIGGER)) {
      isOn = true;
      since = clock.now();
      world.event(Level.WARNING, "+tilt", "#tilt mode entered");
    } else if (isOn && clock.since(since) >= clock.period(Period.TILT)) {
      isOn = false;
      world.event(Level.WARNING, "-tilt", "#tilt mode exited");
    }
  }

  boolean isOn() {
    return isOn;
  }

  /** The seconds spent in TILT mode; -1 if it is off. */
  long seconds() {
    return isOn ? clock.since(since) / 1000 : -1;
  }
}
