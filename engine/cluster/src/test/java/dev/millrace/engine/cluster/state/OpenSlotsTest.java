package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests a failover of the source or target master while a slot is being migrated key by key. */
class OpenSlotsTest {
  private final Member member = new Member("a");
  private final SlotTable slots = member.known.slots;
  private final Node failed = member.master("b", 5, 1, 2);
  private final Node other = member.master("c", 6, 3);

  @Test
  void aPromotedReplicaShouldContinueSlotMigrations() {
    member.roles.follow(failed);
    member.known.openSlots.masterMigrates(1, other.id());
    member.known.openSlots.masterMigrates(2, other.id());
    member.known.openSlots.masterClosed(2);
    member.known.openSlots.masterImports(3, other.id());

    member.roles.replaceMaster();

    assertThat(slots.migratingTo(1)).isEqualTo(other);
    assertThat(slots.migratingTo(2)).isNull();
    assertThat(slots.importingFrom(3)).isEqualTo(other);
  }

  @Test
  void shouldContinueMigrationsAfterThePeerFailsOver() {
    member.assign(member.self, 1, 7);
    slots.setImporting(1, failed);
    slots.setMigrating(7, failed);
    Node successor = member.master("d", 0);
    member.roles.markReplica(successor, failed);

    member.roles.markMaster(successor);
    member.claims.onClaim(successor, 9, Member.slots(1, 2));

    assertThat(slots.owner(1)).isEqualTo(successor);
    assertThat(slots.importingFrom(1)).isEqualTo(successor);
    assertThat(slots.migratingTo(7)).isEqualTo(successor);
  }
}
