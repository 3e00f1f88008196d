package dev.millrace.engine.replication.absent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.resync.ResyncDecision.Rule;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.aof.retention.Headroom;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.replication.absent.Outlook.State;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * A disconnected replica can partially resync only while the master retains the writes that the
 * replica missed. Tests the master's estimate of the time that is left.
 *
 * <p>In these tests the replication stream ends at offset 10,000. The backlog starts at 9,900, and
 * the AOF at 2,000.
 */
class OutlookTest {
  private static final SplittableRandom RANDOM = new SplittableRandom(1);
  private static final ReplicationId ID = ReplicationId.random(RANDOM);
  private static final String SIZE = "aof-retention-size";

  private ReplicationHistory history = ReplicationHistory.startingWith(ID);
  private @Nullable Headroom grace;
  private int gapPercent;
  private double bytesPerSecond = 10;

  private Outlook at(long offset, @Nullable Headroom onDisk) {
    return Outlook.of(
        new AbsentReplica(new ReplicaOf("r", 1), ID, offset, offset, 0, State.RESUMABLE, false),
        new ResyncSources(
            history,
            10_000,
            new OffsetRange(9_900, 10_000),
            new OffsetRange(2_000, 9_990),
            0,
            RetentionLimit.SIZE,
            1_000,
            gapPercent),
        ResyncPolicy::decide,
        onDisk,
        grace,
        100,
        bytesPerSecond);
  }

  private Outlook missing(long bytes) {
    return at(10_000 - bytes, Headroom.within(8_000, bytes, SIZE));
  }

  @Test
  void shouldEstimateRemainingRetentionTimeFromTheWriteRate() {
    assertThat(missing(2_000)).isEqualTo(new Outlook(Rule.IN_LOG, 2_000, 6_000, 600, 0.75, SIZE));
    bytesPerSecond = 0;
    assertThat(missing(2_000).remainingSeconds()).isEqualTo(Outlook.UNLIMITED);
    assertThat(missing(8_000).remainingSeconds()).isZero();
  }

  @Test
  void aReplicaShouldBeAtRiskWhenItsLagExceedsHalfTheRetentionLimit() {
    assertThat(missing(4_000).state()).isEqualTo(State.RESUMABLE);
    assertThat(missing(4_001).state()).isEqualTo(State.AT_RISK);
    assertThat(missing(8_000).state()).isEqualTo(State.AT_RISK);
    assertThat(missing(8_001)).isEqualTo(new Outlook(Rule.BEFORE_LOG, 8_001, 0, 0, 0, SIZE));
    assertThat(missing(8_001).state()).isEqualTo(State.LOST);
  }

  @Test
  void aReplicaShouldStayAtRiskUntilItsLagIsWellBelowTheThreshold() {
    assertThat(missing(3_000).stateAfter(State.RESUMABLE)).isEqualTo(State.RESUMABLE);
    assertThat(missing(3_000).stateAfter(State.AT_RISK)).isEqualTo(State.AT_RISK);
    assertThat(missing(1_000).stateAfter(State.AT_RISK)).isEqualTo(State.RESUMABLE);
  }

  @Test
  void shouldReportWhichSettingWillFirstPreventAPartialResync() {
    assertThat(at(9_000, new Headroom(7_000, 8_000, SIZE, 15_000, 60_000)))
        .isEqualTo(new Outlook(Rule.IN_LOG, 1_000, 7_000, 15, 0.25, "aof-retention-time"));
    gapPercent = 200;
    assertThat(missing(1_500))
        .isEqualTo(new Outlook(Rule.IN_LOG, 1_500, 500, 50, 0.25, "repl-log-max-gap-percent"));
    assertThat(missing(2_001).rule()).isEqualTo(Rule.GAP_TOO_COSTLY);
  }

  @Test
  void aofRetentionLimitsShouldNotPreventAResyncFromTheBacklog() {
    assertThat(at(9_980, null))
        .isEqualTo(new Outlook(Rule.IN_BACKLOG, 20, 80, 8, 0.8, "repl-backlog-size"));
    assertThat(at(9_980, new Headroom(0, 0, SIZE, 0, 1_000)))
        .isEqualTo(new Outlook(Rule.IN_BACKLOG, 20, 80, 8, 0.8, SIZE));
  }

  @Test
  void shouldPredictAFullSyncForAReplicaWithWritesThatTheMasterLacks() {
    history = history.fork(ReplicationId.random(RANDOM), 9_000);
    assertThat(missing(1_000).state()).isEqualTo(State.RESUMABLE);
    assertThat(missing(999).state()).isEqualTo(State.LOST);
  }

  @Test
  void aRetentionGracePeriodShouldOnlyExtendTheTimeLeftForAPartialResync() {
    grace = Headroom.within(8_000, 1_000, SIZE).withTimeLimit(600_000, 540_000);

    assertThat(missing(2_000).remainingSeconds()).isEqualTo(600);
    assertThat(missing(7_000).remainingSeconds()).isEqualTo(100);
    assertThat(missing(8_000))
        .isEqualTo(new Outlook(Rule.IN_LOG, 8_000, 7_000, 60, 0.1, Grace.SETTING));
  }
}
