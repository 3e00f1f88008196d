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
      EXPIRY=159 FIELD_EXPIRY=84 FIELD_EXPIRY_ON_ACCESS=30 EVICTION=48 EVICTION_OF_ANY_KEY=22
      EVICTION_OF_VOLATILE_KEY=26 EVICTION_BY_AGE=22 EVICTION_BY_FREQUENCY=14
      EVICTION_BY_CHANCE_OR_TTL=13 DEFRAGMENTATION=37 WRITE_STALL=114 OUTPUT_LIMIT=37
      REPLY_DESPITE_HUNG_DISK=15 REPLY_DESPITE_FULL_LINK=30 UNSAVED_INTEGER=123 UNSAVED_STRING=99
      UNSAVED_LIST=72 UNSAVED_SET=58 UNSAVED_ZSET=56 UNSAVED_HASH=65 UNSAVED_STREAM=47
      UNSAVED_LARGE_STRING=21 UNSAVED_LARGE_LIST=34 UNSAVED_LARGE_SET=13 UNSAVED_LARGE_ZSET=20
      UNSAVED_LARGE_HASH=33 UNSAVED_LARGE_STREAM=41 CONGESTED_SNAPSHOT=87 SERVED_FROM_LIST=67
      SERVED_FROM_ZSET=64 SERVED_FROM_GROUP=70 SERVED_FROM_STREAM=72 KEPT_FOR_CONNECTED_REPLICA=29
      KEPT_FOR_GRACE=7 AOF_REWRITE=111 POSTPONED_REWRITE=8 FULL_DISK=25 FAILED_AOF=26
      NO_DESCRIPTORS=8 RENEWED_AOF=19 TORN_TAIL=46 HOLE_IN_A_VALUE=12 CORRUPT_FILE=24
      BASE_FOR_REDIS=11 DELAYED_REPLICA=20 REPAIR=12 REFUSED_SHUTDOWN=8 BACKLOG_RESYNC=96
      AOF_RESYNC=39 FALL_FROM_BACKLOG=30 BREAK_IN_BASE_HEADER=20 BREAK_IN_BASE=39
      BREAK_IN_LAST_CHECKSUM=21 RESUMED_BASE=29 BREAK_IN_GROWING_BASE=28
      FAILURE_OF_GROWING_BASE=10 RESUMED_GROWING_BASE=6 RESUMED_BASE_THAT_HAS_GROWN=8
      REFUSED_RESUMPTION=39 FULL_SYNC_AFTER_RETENTION=27 FULL_SYNC_FROM_MEMORY=15
      FREE_SPACE_LIMIT=15 STALE_REPLICA=78 AGE_OF_OLD_DATA=9 REPLACED_DATASET=46 ROLLBACK=19
      PROMOTION_IN_A_CHAIN=9 FAILOVER=11 RECOVERED_DATA=997 RECOVERED_OFFSET=819 REPLICA_DATA=1263
      MASTER_DATA=1027 SNAPSHOT_DATA=400 READ=11341 SERVED_IN_ORDER=984 WHOLE_TRANSACTION=1094
      FSYNC_BEFORE_READ=879 FSYNC_BEFORE_REPLY=14661 WAIT=622 WAITAOF=618 WAITAOF_OF_REPLICAS=70
      AOF_BEFORE_REPLY=9980 AOF_BEFORE_AUTO_REPLY=4039 AOF_BEFORE_REPLICA=12358
      REPLICA_BEFORE_REPLY=9680 REPLICA_BEFORE_DEMOTION=28 REPLY_LIVENESS=24935
      UNWRITTEN_AGE=12821 UNSYNCED_AGE=3811 STOCK_AFTER_CLEAN_STOP=418 STOCK_AFTER_CRASH=522
      DELETION=2719 DELETION_FOR_A_LIMIT=2130 FULL_SYNC_CAUSE=974 RESUMPTION=75 LINK_LIVENESS=4605
      AOF_LIVENESS=122 TTL_IN_A_LARGE_HASH=8 TIMEOUT_OF_A_REPLICA=0 TIMEOUT_OF_A_TRANSFER=0
      TIMEOUT_OF_A_MASTER=4 SLOW_FULL_SYNC=8 SLOW_CATCH_UP=12 SLOW_REQUEST=24 SLOW_REPLIES=10
      IDLE_CLIENT_CLOSED=30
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
