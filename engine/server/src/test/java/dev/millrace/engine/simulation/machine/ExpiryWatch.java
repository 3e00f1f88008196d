package dev.millrace.engine.simulation.machine;

import dev.millrace.engine.server.HousekeepingInsight;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Fails the simulation if a master keeps an expired key or hash field for long. It inspects the
 * dataset once a second, between the executor's rounds. It counts inspections and not time, so a
 * frozen process or a jump of the clock needs no excuse.
 */
final class ExpiryWatch {

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int INSPECTIONS_MAX = 3;

  /** Active expiry looks at 480 keys a second or more. This is half of that. */
  private static final int TTLS_PER_FURTHER_INSPECTION = 240;

  private final World world;
  private final Host host;
  private final HousekeepingInsight server;

  /** For all that is expired and still stored, the inspection that found it first. */
  private Map<String, Long> expired = Map.of();

  private long inspections;
  private long dueNanos;

  ExpiryWatch(World world, Host host, HousekeepingInsight server) {
    this.world = world;
    this.host = host;
    this.server = server;
  }

  void roundEnded() {
    if (world.nanos() < dueNanos) {
      return;
    }
    dueNanos = world.nanos() + PERIOD_NANOS;
    inspections++;
    Map<String, Long> before = expired;
    expired = new LinkedHashMap<>();
    if (!server.mustExpire()) {
      return;
    }
    long ttls =
        server.findExpired(
            host.currentTimeMillis(),
            what -> expired.put(what, before.getOrDefault(what, inspections)));
    long allowed = INSPECTIONS_MAX + ttls / TTLS_PER_FURTHER_INSPECTION;
    expired.forEach((what, first) -> {
      if (inspections - first >= allowed) {
        world.scheduler.fail(
            new AssertionError(host + " has kept " + what + ", for more than " + allowed + " s"));
      }
    });
  }

  /** Has the next round inspect the dataset, and returns the number of that inspection. */
  long inspectSoon() {
    dueNanos = 0;
    return inspections + 1;
  }

  /** Whether this inspection has taken place, and all that it found is gone. */
  boolean isCleared(long inspection) {
    return inspections >= inspection
        && expired.values().stream().allMatch(first -> first > inspection);
  }
}
