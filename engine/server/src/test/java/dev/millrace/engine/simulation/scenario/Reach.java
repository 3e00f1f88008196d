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
      EXPIRY=158 FIELD_EXPIRY=98 FIELD_EXPIRY_ON_ACCESS=31 TTL_IN_A_LARGE_HASH=16 EVICTION=48
      EVICTION_OF_ANY_KEY=20 EVICTION_OF_VOLATILE_KEY=28 EVICTION_BY_AGE=19 EVICTION_BY_FREQUENCY=16
      EVICTION_BY_CHANCE_OR_TTL=14 DEFRAGMENTATION=37 WRITE_STALL=117 OUTPUT_LIMIT=56
      REPLY_AFTER_DISK_FAULT=28 REPLY_DESPITE_HUNG_DISK=12 REPLY_DESPITE_FULL_LINK=48
      UNSAVED_INTEGER=115 UNSAVED_STRING=101 UNSAVED_LIST=75 UNSAVED_SET=57 UNSAVED_ZSET=56
      UNSAVED_HASH=61 UNSAVED_STREAM=43 UNSAVED_LARGE_STRING=17 UNSAVED_LARGE_LIST=33
      UNSAVED_LARGE_SET=14 UNSAVED_LARGE_ZSET=17 UNSAVED_LARGE_HASH=36 UNSAVED_LARGE_STREAM=40
      CONGESTED_SNAPSHOT=101 SERVED_FROM_LIST=72 SERVED_FROM_ZSET=68 SERVED_FROM_GROUP=67
      SERVED_FROM_STREAM=70 KEPT_FOR_CONNECTED_REPLICA=31 KEPT_FOR_GRACE=10 AOF_REWRITE=118
      POSTPONED_REWRITE=11 FULL_DISK=30 FAILED_AOF=26 NO_DESCRIPTORS=6 RENEWED_AOF=19 TORN_TAIL=43
      HOLE_IN_A_VALUE=10 CORRUPT_FILE=26 BASE_FOR_REDIS=12 DELAYED_REPLICA=20 REPAIR=15
      REFUSED_SHUTDOWN=8 BACKLOG_RESYNC=98 AOF_RESYNC=44 FALL_FROM_BACKLOG=30
      BREAK_IN_BASE_HEADER=19 BREAK_IN_BASE=38 BREAK_IN_LAST_CHECKSUM=25 RESUMED_BASE=29
      BREAK_IN_GROWING_BASE=24 FAILURE_OF_GROWING_BASE=9 RESUMED_GROWING_BASE=6
      RESUMED_BASE_THAT_HAS_GROWN=10 REFUSED_RESUMPTION=32 FULL_SYNC_AFTER_RETENTION=33
      FULL_SYNC_FROM_MEMORY=20 FREE_SPACE_LIMIT=24 STALE_REPLICA=79 AGE_OF_OLD_DATA=19
      REPLACED_DATASET=50 ROLLBACK=17 BASE_FIRST=22 NEW_BASE_FIRST=14 CLOSED_GAP=17
      INCOMPLETE_GAP=6 PROMOTION_IN_A_CHAIN=16
      TIMEOUT_OF_A_REPLICA=10 TIMEOUT_OF_A_TRANSFER=6 TIMEOUT_OF_A_MASTER=21 SLOW_FULL_SYNC=13
      SLOW_CATCH_UP=12 SLOW_REQUEST=22 SLOW_REPLIES=13 IDLE_CLIENT_CLOSED=31 FAILOVER=14
      RECOVERED_DATA=1005 RECOVERED_OFFSET=833 REPLICA_DATA=1336 MASTER_DATA=1074 SNAPSHOT_DATA=422
      READ=13720 SERVED_IN_ORDER=997 WHOLE_TRANSACTION=1102 AOF_BEFORE_READ=1948
      READ_AFTER_RESTART=145 FSYNC_BEFORE_READ=895 FSYNC_BEFORE_REPLY=15471 WAIT=630 WAITAOF=657
      WAITAOF_OF_REPLICAS=79 AOF_BEFORE_REPLY=32605 AOF_BEFORE_REPLICA=14518
      REPLICA_BEFORE_REPLY=12320 REPLICA_BEFORE_DEMOTION=31 REPLY_LIVENESS=28940 UNWRITTEN_AGE=6668
      UNSYNCED_AGE=4664 STOCK_AFTER_CLEAN_STOP=417 STOCK_AFTER_CRASH=549 DELETION=3013
      DELETION_FOR_A_LIMIT=2287 FULL_SYNC_CAUSE=987 RESUMPTION=60 LINK_LIVENESS=4951
      AOF_LIVENESS=198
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
