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
      EXPIRY=161 FIELD_EXPIRY=98 FIELD_EXPIRY_ON_ACCESS=31 TTL_IN_A_LARGE_HASH=16 EVICTION=50
      EVICTION_OF_ANY_KEY=21 EVICTION_OF_VOLATILE_KEY=29 EVICTION_BY_AGE=21 EVICTION_BY_FREQUENCY=15
      EVICTION_BY_CHANCE_OR_TTL=15 DEFRAGMENTATION=38 WRITE_STALL=116 OUTPUT_LIMIT=54
      REPLY_AFTER_DISK_FAULT=28 REPLY_DESPITE_HUNG_DISK=13 REPLY_DESPITE_FULL_LINK=52
      UNSAVED_INTEGER=122 UNSAVED_STRING=103 UNSAVED_LIST=75 UNSAVED_SET=57 UNSAVED_ZSET=54
      UNSAVED_HASH=59 UNSAVED_STREAM=45 UNSAVED_LARGE_STRING=18 UNSAVED_LARGE_LIST=28
      UNSAVED_LARGE_SET=11 UNSAVED_LARGE_ZSET=16 UNSAVED_LARGE_HASH=32 UNSAVED_LARGE_STREAM=41
      CONGESTED_SNAPSHOT=101 SERVED_FROM_LIST=72 SERVED_FROM_ZSET=66 SERVED_FROM_GROUP=71
      SERVED_FROM_STREAM=74 KEPT_FOR_CONNECTED_REPLICA=35 KEPT_FOR_GRACE=10 AOF_REWRITE=119
      POSTPONED_REWRITE=11 FULL_DISK=30 FAILED_AOF=25 NO_DESCRIPTORS=6 RENEWED_AOF=19 TORN_TAIL=48
      HOLE_IN_A_VALUE=15 CORRUPT_FILE=27 BASE_FOR_REDIS=12 DELAYED_REPLICA=20 REPAIR=15
      REFUSED_SHUTDOWN=9 BACKLOG_RESYNC=98 AOF_RESYNC=45 FALL_FROM_BACKLOG=30
      BREAK_IN_BASE_HEADER=18 BREAK_IN_BASE=39 BREAK_IN_LAST_CHECKSUM=26 RESUMED_BASE=28
      BREAK_IN_GROWING_BASE=25 FAILURE_OF_GROWING_BASE=8 RESUMED_GROWING_BASE=5
      RESUMED_BASE_THAT_HAS_GROWN=10 REFUSED_RESUMPTION=30 FULL_SYNC_AFTER_RETENTION=33
      FULL_SYNC_FROM_MEMORY=20 FREE_SPACE_LIMIT=24 STALE_REPLICA=84 AGE_OF_OLD_DATA=21
      REPLACED_DATASET=54 ROLLBACK=20 SKIP_TO_BASE=30 CANCELLED_SKIP=4 PROMOTION_IN_A_CHAIN=16
      TIMEOUT_OF_A_REPLICA=10 TIMEOUT_OF_A_TRANSFER=6 TIMEOUT_OF_A_MASTER=21 SLOW_FULL_SYNC=13
      SLOW_CATCH_UP=12 SLOW_REQUEST=21 SLOW_REPLIES=13 IDLE_CLIENT_CLOSED=31 FAILOVER=16
      RECOVERED_DATA=997 RECOVERED_OFFSET=820 REPLICA_DATA=1355 MASTER_DATA=1080 SNAPSHOT_DATA=426
      READ=13492 SERVED_IN_ORDER=1007 WHOLE_TRANSACTION=1101 FSYNC_BEFORE_READ=876
      FSYNC_BEFORE_REPLY=15434 WAIT=639 WAITAOF=657 WAITAOF_OF_REPLICAS=79 AOF_BEFORE_REPLY=31415
      AOF_BEFORE_REPLICA=13899 REPLICA_BEFORE_REPLY=11895 REPLICA_BEFORE_DEMOTION=32
      REPLY_LIVENESS=27978 UNWRITTEN_AGE=6645 UNSYNCED_AGE=4534 STOCK_AFTER_CLEAN_STOP=416
      STOCK_AFTER_CRASH=547 DELETION=3037 DELETION_FOR_A_LIMIT=2233 FULL_SYNC_CAUSE=999
      RESUMPTION=64 LINK_LIVENESS=4920 AOF_LIVENESS=192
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
