package dev.millrace.engine.simulation.scenario;

import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Counts how often each check of the simulation ran, and how often it was skipped for each reason.
 */
final class Tally {

  /** The checks that the simulation may skip, for example during a fault. */
  enum Check {
    RECOVERED_DATA,
    RECOVERED_OFFSET,
    REPLICA_DATA,
    MASTER_DATA,
    SNAPSHOT_DATA,
    READ,
    SERVED_IN_ORDER,
    WHOLE_TRANSACTION,
    AOF_BEFORE_READ,
    READ_AFTER_RESTART,
    FSYNC_BEFORE_READ,
    FSYNC_BEFORE_REPLY,
    WAIT,
    WAITAOF,
    WAITAOF_OF_REPLICAS,
    AOF_BEFORE_REPLY,
    AOF_BEFORE_REPLICA,
    REPLICA_BEFORE_REPLY,
    REPLICA_BEFORE_DEMOTION,
    REPLY_LIVENESS,
    UNWRITTEN_AGE,
    UNSYNCED_AGE,
    STOCK_AFTER_CLEAN_STOP,
    STOCK_AFTER_CRASH,
    DELETION,
    DELETION_FOR_A_LIMIT,
    FULL_SYNC_CAUSE,
    RESUMPTION,
    LINK_LIVENESS,
    AOF_LIVENESS,
    /** Runs only in the tests of the tools; see {@link Restores}. */
    RESTORE
  }

  private final Map<Check, Long> runs = new EnumMap<>(Check.class);
  private final Map<Check, Map<String, Long>> skips = new EnumMap<>(Check.class);

  void countRun(Check check) {
    runs.merge(check, 1L, Long::sum);
  }

  void countSkipped(Check check, String reason) {
    skips.computeIfAbsent(check, _ -> new TreeMap<>()).merge(reason, 1L, Long::sum);
  }

  /**
   * Returns whether the caller should run the check, and counts the check as run or skipped.
   *
   * @param skipReason the reason to skip the check, or an empty string to run it
   */
  boolean shouldRun(Check check, String skipReason) {
    if (skipReason.isEmpty()) {
      countRun(check);
    } else {
      countSkipped(check, skipReason);
    }
    return skipReason.isEmpty();
  }

  long timesRun(Check check) {
    return runs.getOrDefault(check, 0L);
  }

  long timesSkipped(Check check) {
    return skips.getOrDefault(check, Map.of()).values().stream().mapToLong(n -> n).sum();
  }

  @Override
  public String toString() {
    return Stream.of(Check.values())
        .map(check ->
            "%s: judged %d, excused %d %s"
                .formatted(
                    check,
                    timesRun(check),
                    timesSkipped(check),
                    skips.getOrDefault(check, Map.of())))
        .collect(Collectors.joining("\n"));
  }
}
