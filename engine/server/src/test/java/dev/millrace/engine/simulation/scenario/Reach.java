package dev.millrace.engine.simulation.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs seeds, and counts how many reach each mechanism and how often each check judges. */
final class Reach {
  /** The counts of the default seeds, as they print them. */
  private static final String MEASURED =
      """
      EXPIRY=158 FIELD_EXPIRY=97 FIELD_EXPIRY_ON_ACCESS=30 TTL_IN_A_LARGE_HASH=16 EVICTION=48
      EVICTION_OF_ANY_KEY=20 EVICTION_OF_VOLATILE_KEY=28 EVICTION_BY_AGE=20 EVICTION_BY_FREQUENCY=16
      EVICTION_BY_CHANCE_OR_TTL=13 DEFRAGMENTATION=40 WRITE_STALL=112 OUTPUT_LIMIT=49
      REPLY_DESPITE_HUNG_DISK=18 REPLY_DESPITE_FULL_LINK=32 UNSAVED_INTEGER=113 UNSAVED_STRING=104
      UNSAVED_LIST=70 UNSAVED_SET=62 UNSAVED_ZSET=54 UNSAVED_HASH=61 UNSAVED_STREAM=43
      UNSAVED_LARGE_STRING=19 UNSAVED_LARGE_LIST=36 UNSAVED_LARGE_SET=16 UNSAVED_LARGE_ZSET=17
      UNSAVED_LARGE_HASH=36 UNSAVED_LARGE_STREAM=41 CONGESTED_SNAPSHOT=91 SERVED_FROM_LIST=72
      SERVED_FROM_ZSET=65 SERVED_FROM_GROUP=70 SERVED_FROM_STREAM=71 KEPT_FOR_CONNECTED_REPLICA=32
      KEPT_FOR_GRACE=13 AOF_REWRITE=118 POSTPONED_REWRITE=10 FULL_DISK=22 FAILED_AOF=26
      NO_DESCRIPTORS=10 RENEWED_AOF=18 TORN_TAIL=47 HOLE_IN_A_VALUE=8 CORRUPT_FILE=28
      BASE_FOR_REDIS=13 DELAYED_REPLICA=20 REPAIR=18 REFUSED_SHUTDOWN=7 BACKLOG_RESYNC=99
      AOF_RESYNC=44 FALL_FROM_BACKLOG=32 BREAK_IN_BASE_HEADER=22 BREAK_IN_BASE=40
      BREAK_IN_LAST_CHECKSUM=23 RESUMED_BASE=31 BREAK_IN_GROWING_BASE=29 FAILURE_OF_GROWING_BASE=11
      RESUMED_GROWING_BASE=8 RESUMED_BASE_THAT_HAS_GROWN=13 REFUSED_RESUMPTION=31
      FULL_SYNC_AFTER_RETENTION=32 FULL_SYNC_FROM_MEMORY=20 FREE_SPACE_LIMIT=18 STALE_REPLICA=81
      AGE_OF_OLD_DATA=23 REPLACED_DATASET=49 ROLLBACK=17 SKIP_TO_BASE=0 CANCELLED_SKIP=0 PROMOTION_IN_A_CHAIN=16
      TIMEOUT_OF_A_REPLICA=10 TIMEOUT_OF_A_TRANSFER=6 TIMEOUT_OF_A_MASTER=15 SLOW_FULL_SYNC=13
      SLOW_CATCH_UP=12 SLOW_REQUEST=22 SLOW_REPLIES=12 IDLE_CLIENT_CLOSED=31 FAILOVER=14
      RECOVERED_DATA=1030 RECOVERED_OFFSET=821 REPLICA_DATA=1276 MASTER_DATA=1090 SNAPSHOT_DATA=406
      READ=12470 SERVED_IN_ORDER=1013 WHOLE_TRANSACTION=1096 FSYNC_BEFORE_READ=889
      FSYNC_BEFORE_REPLY=15155 WAIT=659 WAITAOF=615 WAITAOF_OF_REPLICAS=78 AOF_BEFORE_REPLY=10394
      REPLY_AFTER_DISK_FAULT=18 AOF_BEFORE_REPLICA=13804 REPLICA_BEFORE_REPLY=10624
      REPLICA_BEFORE_DEMOTION=35 REPLY_LIVENESS=25052 UNWRITTEN_AGE=13185 UNSYNCED_AGE=4150
      STOCK_AFTER_CLEAN_STOP=404 STOCK_AFTER_CRASH=539 DELETION=2897 DELETION_FOR_A_LIMIT=2158
      FULL_SYNC_CAUSE=1030 RESUMPTION=78 LINK_LIVENESS=5050 AOF_LIVENESS=142
      """;

  /** A change to the server shifts the schedules, and with them each count. */
  private static final int TOLERANCE = 4;

  private final Map<Mechanism, Long> reached = new EnumMap<>(Mechanism.class);
  private final Tally tally = new Tally();
  private int runs;

  void add(long seed) {
    Coverage coverage = new Coverage(tally);
    runs++;
    try {
      ServerSimulationTest.run(seed, coverage);
    } finally {
      coverage.reached().forEach(mechanism -> reached.merge(mechanism, 1L, Long::sum));
    }
  }

  int runs() {
    return runs;
  }

  Tally tally() {
    return tally;
  }

  /** Requires a quarter of each measured count, rounded down. */
  void requireFloors() {
    Map<String, Long> measured =
        Stream.of(MEASURED.strip().split("\\s+", -1))
            .map(pair -> pair.split("=", -1))
            .collect(Collectors.toMap(pair -> pair[0], pair -> Long.valueOf(pair[1])));
    assertThat(counts())
        .containsOnlyKeys(measured.keySet())
        .allSatisfy((name, count) ->
            assertThat(count)
                .as(name)
                .isGreaterThanOrEqualTo(measured.getOrDefault(name, 0L) / TOLERANCE));
  }

  private Map<String, Long> counts() {
    Map<String, Long> counts = new LinkedHashMap<>();
    for (Mechanism mechanism : Mechanism.values()) {
      counts.put(mechanism.name(), reached.getOrDefault(mechanism, 0L));
    }
    for (Check check : EnumSet.complementOf(EnumSet.of(Check.RESTORE))) {
      counts.put(check.name(), tally.timesRun(check));
    }
    return counts;
  }

  @Override
  public String toString() {
    return "The counts of %d runs: %s\n%s"
        .formatted(runs, counts().toString().replaceAll("[{,}]", ""), tally);
  }
}
