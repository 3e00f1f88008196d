package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * Tests that, under synchronous replication, a node holds back replies and replication data until
 * the writes are committed. Covers both leaders and followers.
 */
class CommitOffsetTest {
  private static final class Node implements CommitOffset.Source {
    boolean leads;
    long committed = CommitOffset.NOTHING;

    @Override
    public boolean isLeader() {
      return leads;
    }

    @Override
    public long committed() {
      return committed;
    }
  }

  private final CommitOffset commit = new CommitOffset();
  private final Node node = new Node();

  @Test
  void everyWriteShouldCountAsCommittedWithoutConsensus() {
    assertThat(commit.limit(100)).isEqualTo(100);
    assertThat(commit.allowsReply(100)).isTrue();
  }

  @Test
  void aFollowerShouldForwardOnlyCommittedWrites() {
    commit.enableSynchronous(node);
    assertThat(commit.limit(100)).isZero();
    commit.announce(40);

    assertThat(commit.allowsReply(100)).isTrue();
    assertThat(commit.releasable()).isEqualTo(40);
    assertThat(commit.limit(100)).isEqualTo(40);
  }

  @Test
  void aLeaderWithoutAValidLeaseShouldNotAcknowledgeWrites() {
    commit.enableSynchronous(node);
    commit.announce(40);
    node.leads = true;
    node.committed = 70;
    assertThat(commit.allowsReply(70)).isTrue();
    assertThat(commit.allowsReply(71)).isFalse();

    node.committed = CommitOffset.NOTHING;
    assertThat(commit.allowsReply(0)).isFalse();
    assertThat(commit.releasable()).isNegative();
    assertThat(commit.limit(100)).as("what was committed stays so").isEqualTo(70);

    node.leads = false;
    assertThat(commit.releasable()).isEqualTo(40);
  }
}
