package dev.millrace.engine.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.core.ReplicaCondition.Origin;
import org.junit.jupiter.api.Test;

/** Tests in which states a replica's dataset may be served, saved or promoted. */
class ReplicaConditionTest {
  private final Loading loading = new Loading();
  private final ReplicaCondition condition =
      new ReplicaCondition(loading, new DataAge(() -> 0, () -> 10));

  private String allowed() {
    return (condition.mayServe() ? "serve" : "")
        + (condition.mayBeSaved() ? " save" : "")
        + (condition.isComplete() ? " promote" : "");
  }

  @Test
  void aReplicaShouldRefusePromotionWhileItCannotApplyAReplicatedCommand() {
    condition.stuck("why", 7);
    assertThat(allowed()).isEqualTo("serve save");
    condition.advanced();
    assertThat(allowed()).isEqualTo("serve save promote");
  }

  @Test
  void aReplicaThatLacksAWriteMayBeForcedUntilItsRepairReplacesTheDataset() {
    assertThat(condition.hasFailedCommand()).isFalse();
    condition.lostWrite("SET");
    assertThat(condition.hasFailedCommand()).isTrue();
    loading.begin(Loading.Kind.BLOCKING, 1, 0);
    assertThat(condition.hasFailedCommand()).isFalse();
    condition.diverged();
    loading.end();
    assertThat(condition.hasFailedCommand()).isFalse();
  }

  @Test
  void l5_aHalfAppliedTransactionShouldMakeTheDatasetUnusable() {
    condition.torn("why", 7);
    condition.stuck("another reason", 7);
    condition.diverged();
    assertThat(allowed()).isEmpty();
    condition.replaced(Origin.ALL_KEYS);
    assertThat(allowed()).isEqualTo("serve save promote");
  }

  @Test
  void l5_aPartlyLoadedReplicaShouldNotBePromoted() {
    loading.begin(Loading.Kind.ASYNC, 1, 0);
    assertThat(allowed()).as("beside an intact dataset").isEqualTo("serve save promote");
    loading.begin(Loading.Kind.BLOCKING, 1, 0);
    assertThat(allowed()).isEqualTo("serve save");
    condition.diverged();
    loading.end();
    assertThat(allowed()).isEqualTo("serve");
  }

  @Test
  void aPromotedReplicaShouldNeedANewAofBaseIfItNeverLoadedTheMastersKeys() {
    condition.replaced(Origin.NO_KEYS);
    assertThat(allowed()).isEqualTo("serve save promote");
    assertThat(condition.matchesHistory()).isFalse();
    condition.promoted(true);
    assertThat(allowed()).isEqualTo("serve");
    condition.baseWritten();
    assertThat(condition.matchesHistory()).isTrue();
  }
}
