package dev.millrace.aof.resync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests when a master agrees to resume an interrupted snapshot transfer. */
class ResumePolicyTest {
  private static final long GB = 1L << 30;
  private static final SplittableRandom RANDOM = new SplittableRandom(1);
  private static final ReplicationId FORMER = ReplicationId.random(RANDOM);
  private static final ReplicationId OURS = ReplicationId.random(RANDOM);
  private static final BaseIdentity BASE = new BaseIdentity(FORMER, 400, GB, 7);

  private long forkOffset = 500;
  private long logStart = 100;
  private long end = 1000;
  private int maxGapPercent;

  private ResyncDecision decide(@Nullable BaseIdentity held) {
    ResyncSources sources =
        new ResyncSources(
            ReplicationHistory.startingWith(FORMER).fork(OURS, forkOffset),
            end,
            null,
            new OffsetRange(logStart, end),
            0,
            RetentionLimit.SIZE,
            GB,
            maxGapPercent);
    ResyncDecision full = ResyncPolicy.decide(new ResyncRequest("r", null, -1, true, sources));
    return ResumePolicy.decide(full, new BasePart(BASE, GB / 2), held, sources);
  }

  private void expectRefusal(@Nullable BaseIdentity held, String reason) {
    ResyncDecision decision = decide(held);
    assertThat(decision.rule()).isEqualTo(ResyncDecision.Rule.FIRST_SYNC);
    assertThat(decision.explanation()).contains("cannot resume", reason);
  }

  @Test
  void aSnapshotTransferResumesAfterAMasterRestart() {
    ResyncDecision decision = decide(BASE);

    assertThat(decision.rule()).isEqualTo(ResyncDecision.Rule.BASE_RESUMED);
    assertThat(decision.explanation()).contains("FIRST_SYNC", "at byte " + GB / 2);
  }

  @Test
  void l5_resumingRequiresTheIdenticalSnapshot() {
    expectRefusal(null, "does not hold it");
    expectRefusal(new BaseIdentity(FORMER, 400, GB + 1, 7), "a different base");
    expectRefusal(new BaseIdentity(FORMER, 400, GB, 8), "a different base");
    forkOffset = 399;
    expectRefusal(BASE, "another history");
  }

  @Test
  void resumingIsRefusedIfTheAofNoLongerReachesBackToTheSnapshot() {
    logStart = 401;
    expectRefusal(BASE, "no longer reaches back");
  }

  @Test
  void aSnapshotTransferIsNotResumedIfANewSnapshotIsCheaper() {
    end = 400 + 3 * GB / 2;
    assertThat(decide(BASE).rule()).isEqualTo(ResyncDecision.Rule.BASE_RESUMED);
    end++;
    expectRefusal(BASE, "cost more than a new base");
    maxGapPercent = 100;
    expectRefusal(BASE, ResyncPolicy.GAP_SETTING);
  }
}
