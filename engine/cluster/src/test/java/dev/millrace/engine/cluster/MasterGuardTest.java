package dev.millrace.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.MasterHistory;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MasterGuardTest {
  private final SplittableRandom random = new SplittableRandom(1);
  private final ReplicationHistory ours = ReplicationHistory.ofMaster(ReplicationId.random(random));
  private final ReplicationHistory other =
      ReplicationHistory.ofMaster(ReplicationId.random(random));
  private final MasterGuard.Held held = new MasterGuard.Held("m", ours, 1_000, 100);

  @Test
  void shouldFindTheDataLostWhenTheMasterRestartsEmptyOrFromAnOldSnapshot() {
    assertThat(held.isLostBy(new MasterHistory(other, 0, 0, false), 0)).isTrue();
    assertThat(held.isLostBy(new MasterHistory(ours, 0, 10, false), 1)).isTrue();
  }

  @Test
  void shouldFollowAMasterWhoseClientsHaveDeletedTheKeys() {
    assertThat(held.isLostBy(new MasterHistory(ours, 0, 2_000, false), 0)).isFalse();
  }

  @Test
  void shouldFollowAStockMasterThatHasLoadedItsAof() {
    assertThat(held.isLostBy(new MasterHistory(other, 0, 0, false), 99)).isFalse();
  }
}
