package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.simulation.machine.World;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Checks that a replica never underestimates the age of its data. For example, suppose that the
 * master reported offset 200 five seconds ago. A replica that is still at offset 100 must then
 * report an age of at least five seconds.
 */
final class AgeBounds {
  private final World world;
  private final Coverage coverage;

  /**
   * The time at which a master first reported each offset in INFO. The outer key is the replication
   * ID, and the inner key is the offset.
   */
  private final Map<String, TreeMap<Long, Long>> seenNanos = new HashMap<>();

  AgeBounds(World world, Coverage coverage) {
    this.world = world;
    this.coverage = coverage;
  }

  void observed(Member member, Info info, long requestNanos) {
    if (!info.is("loading", "0")) {
      return;
    }
    if (info.isMaster()) {
      firstSeen(info.text("master_replid")).putIfAbsent(info.offset(), world.nanos());
    } else if (info.number("master_data_age_ms") >= 0) {
      check(member, info, requestNanos);
    }
  }

  private void check(Member replica, Info info, long requestNanos) {
    Map.Entry<Long, Long> beyond = firstSeen(info.text("master_replid")).higherEntry(info.offset());
    long trueMillis =
        beyond == null ? 0 : TimeUnit.NANOSECONDS.toMillis(requestNanos - beyond.getValue());
    long reported = info.number("master_data_age_ms");
    replica.require(
        reported >= trueMillis,
        "reports an age of "
            + reported
            + " ms for data that is at least "
            + trueMillis
            + " ms old");
    if (trueMillis > 2000 && info.isLinkUp()) {
      coverage.add(Coverage.Mechanism.AGE_OF_OLD_DATA);
    }
  }

  private TreeMap<Long, Long> firstSeen(String id) {
    return seenNanos.computeIfAbsent(id, _ -> new TreeMap<>());
  }
}
