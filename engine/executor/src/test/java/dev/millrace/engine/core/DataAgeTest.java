package dev.millrace.engine.core;

import static dev.millrace.engine.core.DataAge.UNBOUNDED;
import static dev.millrace.engine.core.DataAge.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests how a replica computes the age of its data. For example, an age of 5 s means that the
 * replica was last known to be up to date 5 s ago. The replica may overestimate the age, but must
 * never underestimate it. All times come from one monotonic clock.
 */
class DataAgeTest {
  private static final ReplicationId ID = new ReplicationId("a".repeat(40));
  private static final ReplicationId SUCCESSOR = new ReplicationId("b".repeat(40));
  private static final long MILLI = 1_000_000;
  private static final long HOUR = 3_600_000;

  // Start at a negative time, because a monotonic clock may start at any value.
  private long nowMillis = -5 * HOUR;
  private long limitSeconds = 10;
  private ReplicationHistory history = ReplicationHistory.ofMaster(ID);
  private DataAge age = newAge();

  private DataAge newAge() {
    return new DataAge(() -> nowMillis * MILLI, () -> limitSeconds);
  }

  private void receive(long offset) {
    age.updatePosition(history, offset, offset);
  }

  private DataAge.Sample sample(StreamPosition position, long askedOffset) {
    return new DataAge.Sample(position, askedOffset, nowMillis * MILLI);
  }

  private DataAge.Sample ofStockMaster(long end) {
    return sample(new StreamPosition(history.id(), end, 0, UNKNOWN), 0);
  }

  private void catchUpTo(long offset) {
    receive(offset);
    age.sampled(ofStockMaster(offset));
  }

  @Test
  void theAgeStaysLowWhileTheMasterIsIdle() {
    for (int second = 0; second < 3600; second++) {
      catchUpTo(100);
      nowMillis += 1000;
      assertThat(age.millis()).isEqualTo(1000);
    }
    assertThat(age.isStale()).isFalse();
  }

  @Test
  void theAgeGrowsWhileNothingArrives() {
    catchUpTo(100);

    nowMillis += 10_000;
    assertThat(age.isStale()).isFalse();
    nowMillis += 1;
    assertThat(age.isStale()).isTrue();
    assertThat(age.stalenessMillis()).isEqualTo(10_001);
  }

  @Test
  void reconnectingDoesNotResetTheAge() {
    catchUpTo(100);
    nowMillis += HOUR;
    age.onHandshakeSample(ofStockMaster(9000));

    nowMillis += 500;
    receive(8999);
    assertThat(age.millis()).isEqualTo(HOUR + 500);
    assertThat(age.lagBytes()).isEqualTo(1);
    receive(9000);
    assertThat(age.millis()).isEqualTo(500);
  }

  @Test
  void aReplicaThatIsCatchingUpUsesTheAgeReportedByItsMaster() {
    catchUpTo(100);
    nowMillis += HOUR;
    age.onHandshakeSample(ofStockMaster(9000));
    receive(4500);

    age.sampled(sample(new StreamPosition(ID, 9000, 0, HOUR / 2), 4500));

    assertThat(age.millis()).isEqualTo(HOUR / 2);
  }

  @Test
  void dataOfUnknownAgeIsStaleUntilTheReplicaCatchesUp() {
    receive(100);
    assertThat(age.isStale()).isFalse();

    age.onHandshakeSample(ofStockMaster(9000));
    assertThat(age.millis()).isEqualTo(UNKNOWN);
    assertThat(age.stalenessMillis()).isEqualTo(UNBOUNDED);

    receive(9000);
    assertThat(age.millis()).isZero();
  }

  @Test
  void aFullSyncFromAnOldSnapshotLeavesTheReplicaStale() {
    catchUpTo(100);
    age.onHandshakeSample(sample(new StreamPosition(SUCCESSOR, 9000, 0, UNKNOWN), 100));

    assertThat(age.isStale()).isFalse();

    history = ReplicationHistory.ofMaster(SUCCESSOR);
    receive(7000);

    assertThat(age.isStale()).as("with an older base").isTrue();
  }

  @Test
  void offsetsFromAnotherReplicationIdAreIgnored() {
    catchUpTo(100);
    age.sampled(ofStockMaster(200));
    nowMillis += HOUR;

    age.sampled(sample(new StreamPosition(SUCCESSOR, 50, 0, 0), 100));
    receive(100);

    assertThat(age.millis()).isEqualTo(HOUR);
  }

  @Test
  void timeSpentFollowingADeposedMasterShouldCountTowardsTheDataAge() {
    catchUpTo(50);
    nowMillis += 1000;
    catchUpTo(100);
    nowMillis += HOUR;
    catchUpTo(100);

    history = history.adopt(SUCCESSOR, 100);
    receive(100);

    assertThat(age.millis()).isEqualTo(HOUR + 1000);
  }

  @Test
  void aCaughtUpReplicaShouldReportUnknownStalenessIfItCannotPollItsMaster() {
    catchUpTo(100);
    nowMillis += HOUR;
    age.onHandshakeSample(ofStockMaster(9000));
    age.samplingFailed();

    receive(8000);
    assertThat(age.isStale()).isTrue();
    nowMillis += HOUR;
    receive(9000);
    assertThat(age.stalenessMillis()).isEqualTo(UNKNOWN);
    assertThat(age.isStale()).isFalse();
  }

  @Test
  void aReplicaThatLagsTooLongShouldBeStaleEvenIfItsDataAgeIsUnknown() {
    receive(100);
    age.sampled(sample(new StreamPosition(ID, 200, UNKNOWN, UNKNOWN), 100));
    assertThat(age.isStale()).isFalse();

    nowMillis += 11_000;
    age.sampled(sample(new StreamPosition(ID, 300, UNKNOWN, UNKNOWN), 100));
    assertThat(age.millis()).isEqualTo(UNKNOWN);
    assertThat(age.isStale()).isTrue();
  }

  @Test
  void aDelayedReplicaShouldNotCountAsStaleAlthoughItsDataIsOld() {
    catchUpTo(100);
    nowMillis += HOUR;
    age.updatePosition(history, 9000, 100);
    age.sampled(ofStockMaster(9000));

    assertThat(age.millis()).isEqualTo(HOUR);
    assertThat(age.stalenessMillis()).isEqualTo(HOUR);
    assertThat(age.isStale()).isFalse();
  }

  @Test
  void aZeroLimitDisablesTheStalenessCheck() {
    limitSeconds = 0;
    catchUpTo(100);
    nowMillis += HOUR;

    assertThat(age.millis()).isEqualTo(HOUR);
    assertThat(age.stalenessMillis()).isEqualTo(UNKNOWN);
    assertThat(age.isStale()).isFalse();
  }

  @Test
  void aRestartedReplicaShouldKnowItsDataAgeEvenIfItLostRecentWrites() {
    catchUpTo(100);
    nowMillis += 1000;
    catchUpTo(200);
    DataAge.Saved saved = Objects.requireNonNull(age.toSave(150));
    nowMillis += HOUR;

    age = newAge();
    age.restore(saved);
    history = history.fork(SUCCESSOR, 150);
    receive(150);

    assertThat(age.millis()).isEqualTo(HOUR + 1000);
  }

  @Test
  void theAgeShouldSurviveACrashBeforeTheMastersIdHasWrittenAnything() {
    history = history.adopt(SUCCESSOR, 100);
    catchUpTo(100);
    DataAge.Saved saved = Objects.requireNonNull(age.toSave(100));
    nowMillis += 1000;

    age = newAge();
    age.restore(saved);
    history = history.fork(new ReplicationId("c".repeat(40)), 100);
    receive(100);

    assertThat(age.millis()).isEqualTo(1000);
  }

  @Test
  void promotionClearsTheAge() {
    catchUpTo(100);
    age.reset();
    nowMillis += HOUR;

    assertThat(age.isStale()).isFalse();
    assertThat(age.toSave(100)).isNull();
  }

  @Test
  void aSubReplicaShouldNeverUnderestimateTheAgeOfItsData() {
    SplittableRandom random = new SplittableRandom(62);
    DataAge subReplica = newAge();
    long start = nowMillis;
    // Element i is the time at which byte i of the replication stream was written.
    List<Long> written = new ArrayList<>();
    int middle = 0;
    int last = 0;
    long oldest = 0;
    catchUpTo(0);
    subReplica.updatePosition(history, 0, 0);
    subReplica.sampled(sample(age.position(ID, 0, 0), 0));
    while (nowMillis < start + 5 * HOUR) {
      nowMillis += random.nextInt(2000);
      for (int bytes = random.nextInt(3); bytes > 0; bytes--) {
        written.add(nowMillis);
      }
      boolean isOutage = (nowMillis - start) % HOUR < HOUR / 3;
      middle = Math.min(written.size(), middle + (isOutage ? 0 : random.nextInt(6)));
      last = Math.min(middle, last + random.nextInt(5));
      receive(middle);
      subReplica.updatePosition(history, last, last);
      if (!isOutage) {
        age.sampled(ofStockMaster(written.size()));
      }
      subReplica.sampled(sample(age.position(ID, middle, last), last));

      long trueAge = last == written.size() ? 0 : nowMillis - written.get(last);
      assertThat(subReplica.millis()).isGreaterThanOrEqualTo(trueAge);
      oldest = Math.max(oldest, trueAge);
    }
    assertThat(oldest).isGreaterThan(HOUR / 4);
    assertThat(subReplica.isStale()).isFalse();
  }

  @Test
  void aReplicaShouldRememberItsDataAgeIfTheMasterHandshakeReportsNoAge() {
    catchUpTo(100);
    nowMillis += HOUR;

    age.onHandshakeSample(sample(new StreamPosition(ID, 100, UNKNOWN, UNKNOWN), 100));
    receive(100);

    assertThat(age.millis()).isEqualTo(HOUR);
  }

  @Test
  void theOldDatasetKeepsItsAgeDuringAFullSync() {
    catchUpTo(100);
    nowMillis += HOUR;

    age.onHandshakeSample(sample(new StreamPosition(SUCCESSOR, 9000, 0, UNKNOWN), 100));
    receive(100);

    assertThat(age.stalenessMillis()).isEqualTo(HOUR);
  }

  @Test
  void duringAFullSyncTheOldDatasetIsStaleIfItsAgeIsUnknown() {
    receive(100);

    age.onHandshakeSample(sample(new StreamPosition(SUCCESSOR, 9000, 0, UNKNOWN), 100));
    receive(100);

    assertThat(age.stalenessMillis()).isEqualTo(UNBOUNDED);
  }
}
