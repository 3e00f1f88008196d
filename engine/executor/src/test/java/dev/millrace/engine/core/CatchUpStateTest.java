package dev.millrace.engine.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.CatchUp.Resync;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@link CatchUp} with blocks of one byte, so a replica that lacks 32 bytes is near. */
class CatchUpStateTest {
  private static final ReplicationId ID = ReplicationId.parse("a".repeat(40));
  private static final ReplicationHistory HISTORY = ReplicationHistory.ofMaster(ID);

  private long nanos;
  private long received = 1000;
  private long delayedBytes;
  private final DataAge age = new DataAge(() -> nanos, () -> 10);
  private final CatchUp catchUp = new CatchUp(age, () -> nanos, 1);

  @BeforeEach
  void follow() {
    update();
    reconnect(0, Resync.PARTIAL);
  }

  private void update() {
    age.updatePosition(HISTORY, received, received - delayedBytes);
    catchUp.update(received, received - delayedBytes);
  }

  private void pass(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    update();
  }

  private void receive(long bytes) {
    received += bytes;
    update();
  }

  private DataAge.Sample sampleOf(long lacking, long endAgeMillis) {
    return new DataAge.Sample(
        new StreamPosition(ID, received + lacking, endAgeMillis, DataAge.UNKNOWN), received, nanos);
  }

  private void reconnect(long missed, Resync by) {
    age.onHandshakeSample(sampleOf(missed, 0));
    catchUp.onHandshakeSample(sampleOf(missed, 0));
    update();
    catchUp.streamBegins(by);
    update();
  }

  private void sample(long lacking, long endAgeMillis) {
    assertThat(age.sampled(sampleOf(lacking, endAgeMillis))).isTrue();
    catchUp.sampled(sampleOf(lacking, endAgeMillis));
    update();
  }

  @Test
  void aReplicaThatHasMissedLittleShouldBeCurrentHoweverOftenAndLongItWasAway() {
    for (long awayMillis : new long[] {0, 1000, 1000, 5000, 3_600_000}) {
      pass(awayMillis);
      reconnect(32, Resync.PARTIAL);
      assertThat(catchUp.isInProgress()).isFalse();
      receive(32);
    }
  }

  @Test
  void aReplicaThatHasMissedMuchShouldCatchUpUntilASampleFindsItNear() {
    reconnect(33, Resync.PARTIAL);
    receive(33);
    assertThat(catchUp.isInProgress()).isTrue();
    sample(500, 0);
    receive(500);
    assertThat(catchUp.isInProgress()).isTrue();
    sample(32, 0);
    assertThat(catchUp.isInProgress()).isFalse();
  }

  @Test
  void aFullSyncShouldBeFollowedByACatchUpUntilTheFirstSample() {
    reconnect(0, Resync.FULL);
    assertThat(catchUp.isInProgress()).isTrue();
    sample(0, 0);
    assertThat(catchUp.isInProgress()).isFalse();
  }

  @Test
  void aBurstShouldBeginACatchUpOnlyOnceTheLagIsThreeSeconds() {
    pass(2900);
    sample(500, 0);
    assertThat(catchUp.isInProgress()).isFalse();
    pass(100);
    assertThat(catchUp.isInProgress()).isTrue();
  }

  @Test
  void aSampleOfAMasterThatLagsItselfShouldNotEndACatchUp() {
    pass(5000);
    sample(0, 5000);
    assertThat(catchUp.isInProgress()).isTrue();
    sample(0, 500);
    assertThat(catchUp.isInProgress()).isFalse();
  }

  @Test
  void withoutSamplesACatchUpShouldEndThreeSecondsAfterItsLastPause() {
    reconnect(100, Resync.PARTIAL);
    age.samplingFailed();
    receive(100);
    pass(2000);
    catchUp.paused();
    pass(2999);
    assertThat(catchUp.isInProgress()).isTrue();
    pass(1);
    assertThat(catchUp.isInProgress()).isFalse();
  }

  @Test
  void aPromotionShouldEndACatchUp() {
    reconnect(100, Resync.PARTIAL);
    catchUp.masterUnset();
    assertThat(catchUp.isInProgress()).isFalse();
  }

  @Test
  void onlyAStaleReplicaShouldReplayAnOutageAndUntilItHasAppliedAllOfIt() {
    pass(9000);
    reconnect(100, Resync.PARTIAL);
    assertThat(catchUp.isReplayingOutage()).isFalse();

    pass(2000);
    reconnect(10, Resync.PARTIAL);
    assertThat(catchUp.isInProgress()).isFalse();
    assertThat(catchUp.isReplayingOutage()).isTrue();
    delayedBytes = 1;
    receive(10);
    assertThat(catchUp.isReplayingOutage()).isTrue();
    receive(1);
    assertThat(catchUp.isReplayingOutage()).isFalse();
  }
}
