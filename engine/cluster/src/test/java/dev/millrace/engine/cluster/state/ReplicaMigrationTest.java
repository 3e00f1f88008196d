package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.wire.NodeFlag;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests replica migration. The node under test is one of two replicas of its master, and another
 * master has lost its only replica.
 */
class ReplicaMigrationTest {
  private static final int DELAY_MILLIS = 5_000;

  private final Member member = new Member("b");
  private final Node master = member.master("m", 1, 1);
  private final Node sibling = member.replica("c", master);
  private final Node orphan = member.master("o", 2, 2);
  private final Node lost = member.replica("r", orphan);

  @BeforeEach
  void loseTheOnlyReplicaOfAMaster() {
    member.roles.follow(master);
    member.condition.evaluate();
    assertThat(member.condition.isOk()).isTrue();
    lost.set(NodeFlag.FAILED, true);
  }

  private @Nullable Node masterAfter(long millis) {
    member.migration.check();
    member.world.advance(millis);
    member.migration.check();
    return member.self.master();
  }

  @Test
  void shouldMigrateToAnOrphanedMasterAfterTheDelay() {
    assertThat(masterAfter(DELAY_MILLIS)).isEqualTo(master);
    assertThat(masterAfter(1)).isEqualTo(orphan);
    assertThat(member.host.masterIp).isEqualTo(orphan.address().ip());
  }

  @Test
  void shouldRestartTheMigrationDelayIfAnOrphanedMasterBrieflyHasAReplica() {
    assertThat(masterAfter(DELAY_MILLIS)).isEqualTo(master);
    lost.set(NodeFlag.FAILED, false);
    assertThat(masterAfter(1)).isEqualTo(master);
    lost.set(NodeFlag.FAILED, true);
    assertThat(masterAfter(DELAY_MILLIS)).isEqualTo(master);
  }

  @Test
  void shouldNotMigrateIfASiblingHasASmallerId() {
    member.replica("a", master);
    assertThat(masterAfter(DELAY_MILLIS + 1)).isEqualTo(master);
  }

  @Test
  void shouldRespectTheMigrationBarrier() {
    sibling.set(NodeFlag.SUSPECTED, true);
    assertThat(masterAfter(DELAY_MILLIS + 1)).isEqualTo(master);
  }

  @Test
  void shouldNotMigrateIfAnotherMasterHasMoreReplicas() {
    Node rich = member.master("n", 3, 3);
    member.replica("x", rich);
    member.replica("y", rich);
    member.replica("z", rich);
    assertThat(masterAfter(DELAY_MILLIS + 1)).isEqualTo(master);
  }

  @Test
  void shouldNotMigrateToAMasterThatNeverHadAReplica() {
    orphan.set(NodeFlag.TAKES_REPLICAS, false);
    assertThat(masterAfter(DELAY_MILLIS + 1)).isEqualTo(master);
  }
}
