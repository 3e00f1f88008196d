package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.PacketType;
import org.junit.jupiter.api.Test;

class ClaimsTest {
  private final Member member = new Member("a");
  private final SlotTable slots = member.known.slots;
  private final Node old = member.master("b", 5, 1, 2);
  private final Node claimant = member.master("c", 6, 3);

  @Test
  void shouldAssignASlotToTheClaimantWithTheHigherEpoch() {
    member.claims.onClaim(claimant, 6, Member.slots(1, 3));
    assertThat(slots.owner(1)).isEqualTo(claimant);
    assertThat(slots.owner(2)).isEqualTo(old);
  }

  @Test
  void shouldIgnoreAClaimWithALowerOrEqualEpoch() {
    member.claims.onClaim(claimant, 4, Member.slots(1, 3));
    member.claims.onClaim(claimant, 5, Member.slots(1, 3));
    assertThat(slots.owner(1)).isEqualTo(old);
  }

  @Test
  void anAbandonedSlotShouldKeepItsOwnerUntilAnotherNodeClaimsIt() {
    member.claims.onClaim(old, 5, Member.slots(2));
    assertThat(slots.owner(1)).isEqualTo(old);
    member.claims.onClaim(claimant, 4, Member.slots(1, 3));
    assertThat(slots.owner(1)).isEqualTo(claimant);
  }

  @Test
  void shouldIgnoreClaimsToAnImportingSlot() {
    slots.setImporting(1, old);
    member.claims.onClaim(claimant, 6, Member.slots(1, 3));
    assertThat(slots.owner(1)).isEqualTo(old);
  }

  @Test
  void shouldBecomeAReplicaAfterLosingAllSlots() {
    member.assign(member.self, 1, 7, 8);
    member.claims.onClaim(claimant, 6, Member.slots(3, 7));
    assertThat(member.self.isMaster()).isTrue();
    member.claims.onClaim(claimant, 6, Member.slots(3, 7, 8));
    assertThat(member.self.master()).isEqualTo(claimant);
    assertThat(member.host.masterIp).isEqualTo(claimant.address().ip());
  }

  @Test
  void aMasterWithAChangeStreamShouldStayAMasterAfterItsLastSlotHasMoved() {
    member.host.hasChangeStream = true;
    member.assign(member.self, 1, 7);
    member.claims.onClaim(claimant, 6, Member.slots(3, 7));
    assertThat(member.self.isMaster()).isTrue();
    assertThat(member.host.dropped).isEqualTo(Member.slots(7));

    member.assign(member.self, 7, 8);
    member.slotChanges.setOwner(8, claimant.id());
    assertThat(member.self.isMaster()).isTrue();
  }

  @Test
  void aMasterWithAChangeStreamShouldFollowItsSuccessor() {
    member.host.hasChangeStream = true;
    member.assign(member.self, 1, 7);
    claimant.keeping = Node.Keeping.TABLE;
    claimant.shardId(member.self.shardId());
    member.claims.onClaim(claimant, 6, Member.slots(3, 7));
    assertThat(member.self.master()).isEqualTo(claimant);
  }

  @Test
  void shouldDeleteTheKeysOfLostSlotsIfOtherSlotsRemain() {
    member.assign(member.self, 1, 7, 8, 9);
    member.claims.onClaim(claimant, 6, Member.slots(3, 7, 8));
    assertThat(member.host.dropped).isEqualTo(Member.slots(7, 8));
  }

  @Test
  void aStaleSlotClaimShouldGetAnUpdateMessage() {
    member.claims.sendUpdates(old, 5, Member.slots(1, 2, 3));
    assertThat(member.sentTo(old)).containsExactly(PacketType.UPDATE);
    assertThat(member.lastTo(old).body())
        .isEqualTo(new Body.Claim(claimant.id(), 6, Member.slots(3)));
    member.claims.sendUpdates(claimant, 6, Member.slots(1, 3));
    assertThat(member.sentTo(claimant)).isEmpty();
  }

  @Test
  void startupShouldMarkSlotsWithLocalKeysAsOwnedOrImporting() {
    member.host.slotsWithKeys.set(1);
    member.host.slotsWithKeys.set(9);
    member.claims.compareWithKeys();
    assertThat(slots.owner(9)).isEqualTo(member.self);
    assertThat(slots.owner(1)).isEqualTo(old);
    assertThat(slots.importingFrom(1)).isEqualTo(old);
  }

  @Test
  void shouldPersistWhichSlotsAnOwnerHasStoppedClaiming() throws NodesFileException {
    Member witness = new Member("a");
    Node former = witness.master("b", 9, 1, 2, 3, 4);

    witness.claims.onClaim(former, 9, Member.slots(3));

    assertThat(witness.restarted().slots.unclaimed()).isEqualTo(Member.slots(1, 2, 4));
  }
}
