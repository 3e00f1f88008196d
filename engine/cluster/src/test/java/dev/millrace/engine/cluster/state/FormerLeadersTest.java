package dev.millrace.engine.cluster.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The former leader has claimed slot 2 from the source, and this leader has only slot 1. */
class FormerLeadersTest {
  private final Member member = new Member("a");
  private final SlotTable slots = member.known.slots;
  private final Node former = member.master("b", 5, 2);
  private final Node source = member.master("c", 3, 3);
  private final FormerLeaders leaders =
      new FormerLeaders(member.host, member.known, member.sender, member.durable);

  @BeforeEach
  void succeedTheFormerLeader() {
    member.host.hasVoters = true;
    member.assign(member.self, 8, 1);
    member.self.shardId(former.shardId());
  }

  private void answer(Node... nodes) {
    leaders.takeSlotsOf(former);
    for (Node node : nodes) {
      requireNonNull(node.outbound()).pongsReceived++;
    }
  }

  @Test
  void theLeaderShouldTakeTheSlotsOnceAllMastersHaveAnswered() {
    answer(former);
    leaders.takeSlotsOf(former);
    assertThat(slots.owner(2)).isEqualTo(former);

    answer(source);
    leaders.takeSlotsOf(former);

    assertThat(slots.of(member.self)).isEqualTo(Member.slots(1, 2));
    assertThat(member.self.configEpoch).isEqualTo(9);
  }

  @Test
  void aSourceThatHasOverruledTheClaimShouldKeepTheSlot() {
    answer(former, source);
    member.claims.onClaim(source, 6, Member.slots(2, 3));

    leaders.takeSlotsOf(former);

    assertThat(slots.owner(2)).isEqualTo(source);
  }

  @Test
  void aWithdrawnClaimShouldNotRaiseTheEpoch() {
    answer(former, source);
    member.claims.onClaim(former, 5, Member.slots());

    leaders.takeSlotsOf(former);

    assertThat(member.self.configEpoch).isEqualTo(8);
  }

  @Test
  void onlyAMasterOfTheSameGroupShouldCount() {
    assertThat(leaders.contains(source)).isFalse();
    assertThat(leaders.areAccountedFor()).isFalse();
    member.roles.markReplica(former, member.self);
    assertThat(leaders.areAccountedFor()).isTrue();
  }

  @Test
  void withoutVotersAFormerMasterShouldKeepItsSlots() {
    member.host.hasVoters = false;
    answer(former, source);

    leaders.takeSlotsOf(former);

    assertThat(slots.owner(2)).isEqualTo(former);
  }
}
