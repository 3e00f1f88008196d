package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Stream;

/** Records when each kind of {@link Event} last happened to one server. */
final class Events {
  private static final long ONGOING = Long.MAX_VALUE;

  private final World world;
  private final Map<Event, Long> lastNanos = new EnumMap<>(Event.class);

  Events(World world) {
    this.world = world;
  }

  void begin(Event event) {
    lastNanos.put(event, ONGOING);
  }

  /** Records that the event happened just now. If the event was ongoing, it ends now. */
  void mark(Event event) {
    lastNanos.put(event, world.nanos());
  }

  /** Ends the event if it is ongoing. */
  void end(Event event) {
    lastNanos.replace(event, ONGOING, world.nanos());
  }

  boolean isOngoing(Event... any) {
    return since(ONGOING, any);
  }

  boolean since(long nanos, Event... any) {
    return Stream.of(any).anyMatch(event -> lastNanos.getOrDefault(event, Long.MIN_VALUE) >= nanos);
  }

  boolean within(Duration window, Event... any) {
    return since(world.nanos() - window.toNanos(), any);
  }
}
