package dev.millrace.engine.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests when active defragmentation runs, and how much CPU time it uses. */
class ActiveDefragTest {
  private static final long MB = 1 << 20;
  private static final int KEYS = 5_000;
  private static final String VALUE = "v".repeat(1000);
  private static final DefragPolicy ON = new DefragPolicy(true, MB, 10, 100, 1, 25, 16, 0);

  private final KeyspaceFixture fixture = new KeyspaceFixture(1, 1);
  private final ActiveDefrag defrag = fixture.keyspace.defrag();
  private final KeyspaceStatistics statistics = fixture.keyspace.statistics();

  @AfterEach
  void close() {
    fixture.close();
  }

  private void fill() {
    for (int i = 0; i < KEYS; i++) {
      fixture.set(0, "k" + i, VALUE, fixture.clock.millis + 1_000);
    }
  }

  private void deleteNineTenths() {
    for (int i = 0; i < KEYS; i++) {
      if (i % 10 != 0) {
        fixture.delete(0, "k" + i);
      }
    }
    fixture.memory.trim();
  }

  private void start(DefragPolicy policy) {
    defrag.policy(policy);
    defrag.check();
  }

  private void runToEnd() {
    for (int round = 0; round < 100_000 && defrag.effortPercent() > 0; round++) {
      fixture.clock.advance(100);
      defrag.slice(25);
    }
    assertThat(defrag.effortPercent()).isZero();
  }

  @Test
  void shouldNotRunWithoutFragmentation() {
    fill();
    start(new DefragPolicy(true, 1, 0, 100, 1, 25, 16, 0));
    assertThat(defrag.slice(25)).isZero();
    assertThat(defrag.effortPercent()).isZero();
  }

  @Test
  void shouldStartOnlyIfBothFragmentationThresholdsAreReached() {
    assertThat(ON.shouldStart(MB, 10 * MB)).isTrue();
    assertThat(ON.shouldStart(MB - 1, MB)).isFalse();
    assertThat(ON.shouldStart(MB, 11 * MB)).isFalse();
    assertThat(DefragPolicy.OFF.shouldStart(100 * MB, MB)).isFalse();
  }

  @Test
  void shouldScaleEffortWithFragmentationAsRedisDoes() {
    assertThat(ON.effortPercent(10, 100, 110)).isEqualTo(1);
    assertThat(ON.effortPercent(55, 100, 155)).isEqualTo(13);
    assertThat(ON.effortPercent(900, 100, 1000)).isEqualTo(25);
  }

  @Test
  void defragMayExceedItsCpuLimitOnlyWhenMemoryUseIsAboveMaxmemory() {
    DefragPolicy limited = new DefragPolicy(true, MB, 10, 100, 1, 25, 16, 1000);
    assertThat(limited.effortPercent(900, 100, 1000)).isEqualTo(25);
    assertThat(limited.effortPercent(200, 1000, 1200)).isEqualTo(75);
    assertThat(limited.effortPercent(0, 2000, 2000)).isEqualTo(1);
  }

  @Test
  void l6_aSliceShouldEndAfterItsTime() {
    fill();
    deleteNineTenths();
    fixture.clock.nanosPerRead = 1_000;
    start(ON);
    assertThat(defrag.effortPercent()).isEqualTo(25);
    assertThat(defrag.slice(10_000)).isEqualTo(10_000);
  }

  @Test
  void aReplayShouldDefragmentForTheConfiguredShareOfItsTime() {
    fill();
    deleteNineTenths();
    fixture.clock.nanosPerRead = 100;
    start(ON);
    long begin = fixture.clock.nanos();
    for (int batch = 0; batch < 5; batch++) {
      fixture.clock.advance(6_000);
      defrag.keepUp();
    }
    assertThat(statistics.defragHits()).isPositive();
    assertThat(5 * 6_000.0 / (double) (fixture.clock.nanos() - begin)).isBetween(0.7, 0.76);
  }

  @Test
  void shouldNotDisturbARunningSnapshot() {
    fill();
    deleteNineTenths();
    long reserved = fixture.memory.reservedBytes();
    List<String> emitted = new ArrayList<>();
    SnapshotWalk walk =
        fixture.keyspace.startWalk((db, entry) -> emitted.add(KeyspaceFixture.string(entry)));
    start(ON);
    runToEnd();
    fixture.memory.trim();

    assertThat(emitted).isEmpty();
    assertThat(fixture.memory.reservedBytes()).isLessThan(reserved / 2);
    assertThat(statistics.defragKeyHits()).isPositive();
    assertThat(statistics.defragNanos()).isPositive();
    assertThat(statistics.currentDefragNanos()).isZero();
    assertThat(walk.advance(Integer.MAX_VALUE / 2)).isFalse();
    assertThat(emitted).hasSize(KEYS / 10).containsOnly(VALUE);
  }

  @Test
  void defragShouldPreserveTheExpiryOfKeysWrittenOnAReplica() {
    fixture.keyspace.expiryMode(ExpiryMode.HIDE);
    fill();
    deleteNineTenths();
    start(ON);
    runToEnd();
    fixture.clock.millis += 2_000;
    assertThat(fixture.keyspace.expireSlice(KeyspaceFixture.AMPLE_NANOS)).isEqualTo(KEYS / 10);
    assertThat(fixture.keyspace.locallyExpiring()).isZero();
  }

  @Test
  void shouldStopAtOnceWhenSwitchedOff() {
    fill();
    deleteNineTenths();
    start(ON);
    defrag.policy(DefragPolicy.OFF);
    fixture.clock.advance(1_000_000);
    assertThat(defrag.slice(25)).isZero();
    assertThat(defrag.effortPercent()).isZero();
  }

  @Test
  void shouldBackOffAfterAPassThatMovedNothing() {
    List<Long> unowned = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      unowned.add(fixture.memory.allocate(1000));
    }
    for (int i = KEYS - 1; i >= 0; i--) {
      if (i % 10 != 0) {
        fixture.memory.free(unowned.remove(i));
      }
    }
    start(ON);
    assertThat(defrag.effortPercent()).isPositive();
    runToEnd();
    defrag.check();
    assertThat(defrag.effortPercent()).isZero();
    fixture.clock.advance(10_000_000_000L);
    defrag.check();
    assertThat(defrag.effortPercent()).isPositive();
    unowned.forEach(fixture.memory::free);
  }
}
