package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests promoting a replica while its Redis or Valkey master is in the middle of an atomic slot
 * import.
 */
class MasterImportsTest {
  private final Member member = new Member("a");
  private final MasterImports imports = member.known.masterImports;
  private final Node master = member.master("b", 5, 1);
  private final Node source = member.master("c", 6, 2, 3, 4, 5, 6);

  MasterImportsTest() {
    member.roles.follow(master);
    member.host.slotsWithKeys.set(1, 7);
  }

  private BitSet droppedByPromotion() {
    member.roles.replaceMaster();
    member.durable.run();
    return member.host.dropped;
  }

  @Test
  void aPromotedReplicaOfValkeyShouldDeleteOnlyPartlyImportedSlots() {
    imports.onSyncSlots("ESTABLISH SOURCE c NAME one SLOTSRANGE 2 3 5 5");
    imports.onSyncSlots("ESTABLISH SOURCE c NAME two SLOTSRANGE 4 4");
    imports.onSyncSlots("FINISH STATE SUCCESS NAME two");

    assertThat(droppedByPromotion()).isEqualTo(Member.slots(2, 3, 5));
  }

  @Test
  void aPromotedReplicaOfRedisShouldDeleteOnlyPartlyImportedSlots() {
    imports.onSyncSlots("CONF ASM-TASK one:c:b:import:none:4-4");
    imports.onSyncSlots("CONF ASM-TASK one:c:b:import:completed:4-4");
    imports.onSyncSlots("CONF ASM-TASK two:c:b:import:accumulate-buffer:2-3 5-5");
    imports.onSyncSlots("CONF ASM-TASK three:b:c:migrate:none:6-6");

    assertThat(droppedByPromotion()).isEqualTo(Member.slots(2, 3, 5));
  }

  @Test
  void aPromotedReplicaShouldKeepSlotsThatItOwnsOrImportsWithSetslot() {
    imports.onSyncSlots("ESTABLISH SOURCE c NAME one SLOTSRANGE 1 3");
    member.known.openSlots.masterImports(2, source.id());

    assertThat(droppedByPromotion()).isEqualTo(Member.slots(3));
  }

  @Test
  void shouldPersistUnfinishedImportsAcrossARestart() throws NodesFileException {
    imports.onSyncSlots("ESTABLISH SOURCE c NAME One SLOTSRANGE 2 3 5 5");
    imports.onSyncSlots("CONF ASM-TASK two:c:b:import:none:6-6");

    MasterImports restarted = member.restarted().masterImports;
    assertThat(restarted.slots()).isEqualTo(Member.slots(2, 3, 5, 6));

    restarted.removeIfEnded("ESTABLISH SOURCE c NAME old SLOTSRANGE 4 4");
    restarted.removeIfEnded("FINISH STATE SUCCESS NAME One");
    assertThat(restarted.slots()).isEqualTo(Member.slots(6));
  }

  @Test
  void aFullSyncShouldReplaceTheListOfUnfinishedSlotImports() {
    imports.onSyncSlots("ESTABLISH SOURCE c NAME one SLOTSRANGE 2 2");

    imports.fullSynced(Map.of("slot-import:two", "3-4 6-6"));
    assertThat(imports.slots()).isEqualTo(Member.slots(3, 4, 6));

    imports.fullSynced(Map.of("cluster-asm-task", "three:c:b:import:accumulate-buffer:5-5"));
    assertThat(droppedByPromotion()).isEqualTo(Member.slots(5));
  }

  @Test
  void changingMastersShouldClearTheListOfUnfinishedSlotImports() {
    imports.onSyncSlots("ESTABLISH SOURCE c NAME one SLOTSRANGE 2 3");
    member.roles.follow(member.master("d", 7, 9));

    assertThat(droppedByPromotion()).isEqualTo(Member.slots());
  }
}
