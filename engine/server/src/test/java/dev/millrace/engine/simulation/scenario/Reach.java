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
      EXPIRY=159 FIELD_EXPIRY=59 EVICTION=51 EVICTION_OF_ANY_KEY=23 EVICTION_OF_VOLATILE_KEY=28
      EVICTION_BY_AGE=22 EVICTION_BY_FREQUENCY=15 EVICTION_BY_CHANCE_OR_TTL=14 DEFRAGMENTATION=32
      WRITE_STALL=107 OUTPUT_LIMIT=35 REPLY_DESPITE_HUNG_DISK=3 REPLY_DESPITE_FULL_LINK=30
      UNSAVED_INTEGER=114 UNSAVED_STRING=100 UNSAVED_LIST=75 UNSAVED_SET=59 UNSAVED_ZSET=52
      UNSAVED_HASH=59 UNSAVED_STREAM=47 UNSAVED_LARGE_STRING=19 UNSAVED_LARGE_LIST=29
      UNSAVED_LARGE_SET=13 UNSAVED_LARGE_ZSET=16 UNSAVED_LARGE_HASH=27 UNSAVED_LARGE_STREAM=37
      CONGESTED_SNAPSHOT=86 SERVED_FROM_LIST=70 SERVED_FROM_ZSET=62 SERVED_FROM_GROUP=68
      SERVED_FROM_STREAM=68 KEPT_FOR_CONNECTED_REPLICA=24 KEPT_FOR_GRACE=9 AOF_REWRITE=107
      POSTPONED_REWRITE=7 FULL_DISK=26 FAILED_AOF=28 NO_DESCRIPTORS=10 RENEWED_AOF=18 TORN_TAIL=46
      HOLE_IN_A_VALUE=11 CORRUPT_FILE=24 BASE_FOR_REDIS=3 DELAYED_REPLICA=20 REPAIR=13
      REFUSED_SHUTDOWN=7 BACKLOG_RESYNC=90 AOF_RESYNC=37 FALL_FROM_BACKLOG=29
      BREAK_IN_BASE_HEADER=24 BREAK_IN_BASE=37 BREAK_IN_LAST_CHECKSUM=21 RESUMED_BASE=26
      BREAK_IN_GROWING_BASE=29 FAILURE_OF_GROWING_BASE=10 RESUMED_GROWING_BASE=6
      RESUMED_BASE_THAT_HAS_GROWN=8 REFUSED_RESUMPTION=35 FULL_SYNC_AFTER_RETENTION=32
      FULL_SYNC_FROM_MEMORY=17 FREE_SPACE_LIMIT=19 STALE_REPLICA=72 AGE_OF_OLD_DATA=12
      REPLACED_DATASET=46 ROLLBACK=12 FAILOVER=11 RECOVERED_DATA=1010 RECOVERED_OFFSET=834
      REPLICA_DATA=1173 MASTER_DATA=1034 SNAPSHOT_DATA=405 READ=11225 SERVED_IN_ORDER=969
      WHOLE_TRANSACTION=980 FSYNC_BEFORE_READ=863 FSYNC_BEFORE_REPLY=14443 WAIT=587 WAITAOF=599
      WAITAOF_OF_REPLICAS=76 AOF_BEFORE_REPLY=10705 AOF_BEFORE_AUTO_REPLY=3608
      AOF_BEFORE_REPLICA=11200 REPLICA_BEFORE_REPLY=9347 REPLICA_BEFORE_DEMOTION=46
      REPLY_LIVENESS=23578 UNWRITTEN_AGE=12446 UNSYNCED_AGE=3761 STOCK_AFTER_CLEAN_STOP=414
      STOCK_AFTER_CRASH=531 DELETION=2765 DELETION_FOR_A_LIMIT=2156 FULL_SYNC_CAUSE=994
      RESUMPTION=60 LINK_LIVENESS=4378 AOF_LIVENESS=142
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
