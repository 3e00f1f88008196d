package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.simulation.machine.World;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Checks that a replica never underestimates the age of its data. If the master was already past
 * the replica's offset at time T, then the replica's data has been out of date at least since T.
 */
final class AgeBounds {
  private final World world;
  private final Coverage coverage;

  /**
   * Maps a replication ID and an offset to the time at which the master first reported that offset.
   */
  private final Map<String, TreeMap<Long, Long>> seenNanos = new HashMap<>();

  AgeBounds(World world, Coverage coverage) {
    this.world = world;
    this.coverage = coverage;
  }

  void observed(Member member, Info info, long askedNanos) {
    if (!info.is("loading", "0")) {
      return;
    }
    if (info.isMaster()) {
      sightings(info.text("master_replid")).putIfAbsent(info.offset(), world.nanos());
    } else if (info.number("master_data_age_ms") >= 0) {
      check(member, info, askedNanos);
    }
  }

  private void check(Member replica, Info info, long askedNanos) {
    Map.Entry<Long, Long> beyond = sightings(info.text("master_replid")).higherEntry(info.offset());
    long trueMillis =
        beyond == null ? 0 : TimeUnit.NANOSECONDS.toMillis(askedNanos - beyond.getValue());
    long reported = info.number("master_data_age_ms");
    replica.require(
        reported >= trueMillis,
        "reports an age of "
            + reported
            + " ms for data that is at least "
            + trueMillis
            + " ms old");
    if (trueMillis > 2000 && info.isLinkUp()) {
      coverage.reached().add(Coverage.Mechanism.AGE_OF_OLD_DATA);
    }
  }

  private TreeMap<Long, Long> sightings(String id) {
    return seenNanos.computeIfAbsent(id, _ -> new TreeMap<>());
  }
}
