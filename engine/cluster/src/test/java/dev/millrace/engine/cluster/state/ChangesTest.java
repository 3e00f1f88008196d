package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.millrace.engine.cluster.state.Changes.Failover;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.PacketType;
import dev.millrace.engine.command.CommandError;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Tests the CLUSTER subcommands that change state, and their Redis-compatible error messages. */
class ChangesTest {
  private static final String UNKNOWN_ID = Member.id("z");

  private final Member member = new Member("a");
  private final Changes changes = member.changes;
  private final SlotTable slots = member.known.slots;
  private final Node other = member.master("b", 5, 1);
  private final Node replica = member.replica("c", other);

  private static void assertRejected(String message, ThrowingCallable change) {
    assertThatExceptionOfType(CommandError.class).isThrownBy(change).withMessage("ERR " + message);
  }

  // Slots

  @Test
  void shouldRejectBusyUnassignedOrDuplicateSlots() {
    assertRejected("Slot 1 is already busy", () -> changes.slots().addSlots(0, 1));
    assertRejected("Slot 0 is already unassigned", () -> changes.slots().deleteSlots(0));
    assertRejected("Slot 0 specified multiple times", () -> changes.slots().addSlots(0, 0));
    assertThat(slots.owner(0)).isNull();
  }

  @Test
  void shouldRejectSetslotWithTheWrongOwnerOrAnInvalidNode() {
    changes.slots().addSlots(0);
    assertRejected(
        "I'm not the owner of hash slot 1", () -> changes.slots().setMigrating(1, other.id()));
    assertRejected(
        "I'm already the owner of hash slot 0", () -> changes.slots().setImporting(0, other.id()));
    assertRejected(
        "I don't know about node " + UNKNOWN_ID, () -> changes.slots().setMigrating(0, UNKNOWN_ID));
    assertRejected(
        "I don't know about node " + UNKNOWN_ID, () -> changes.slots().setImporting(1, UNKNOWN_ID));
    assertRejected("Unknown node " + UNKNOWN_ID, () -> changes.slots().setOwner(0, UNKNOWN_ID));
    assertRejected(
        "Target node is not a master", () -> changes.slots().setMigrating(0, replica.id()));
    assertRejected("Target node is not a master", () -> changes.slots().setOwner(0, replica.id()));
  }

  @Test
  void shouldRefuseToReassignASlotThatStillHasKeys() {
    changes.slots().addSlots(0);
    member.host.slotsWithKeys.set(0);
    assertRejected(
        "Can't assign hashslot 0 to a different node while I still hold keys for this hash slot.",
        () -> changes.slots().setOwner(0, other.id()));
  }

  @Test
  void shouldRefuseToMoveSlotsOnAReplica() {
    changes.replicate(other.id());
    assertRejected("Please use SETSLOT only with masters.", changes.slots()::requireMaster);
  }

  @Test
  void shouldRejectFlushslotsWhileThereAreKeys() {
    member.host.slotsWithKeys.set(0);
    assertRejected("DB must be empty to perform CLUSTER FLUSHSLOTS.", changes.slots()::flushSlots);
  }

  @Test
  void shouldBumpTheEpochAndBroadcastAfterImportingASlot() {
    changes.slots().setImporting(1, other.id());
    changes.slots().setOwner(1, member.self.id());
    assertThat(slots.owner(1)).isEqualTo(member.self);
    assertThat(slots.importingFrom(1)).isNull();
    assertThat(member.self.configEpoch()).isEqualTo(6);
    member.durable.run();
    assertThat(member.sentTo(other)).containsExactly(PacketType.PONG);
    assertThat(member.lastTo(other).header().slots()).isEqualTo(Member.slots(1));
  }

  @Test
  void shouldBecomeAReplicaAfterGivingAwayTheLastSlot() {
    changes.slots().addSlots(0, 2);
    changes.slots().setOwner(0, other.id());
    assertThat(member.self.isMaster()).isTrue();
    changes.slots().setOwner(2, other.id());
    assertThat(member.self.master()).isEqualTo(other);
  }

  // Epochs

  @Test
  void shouldAllowSetConfigEpochOnlyOnAFreshNode() {
    assertRejected("Invalid config epoch specified: -1", () -> changes.slots().setEpoch(-1));
    assertRejected(
        "The user can assign a config epoch only when the node does not know any other node.",
        () -> changes.slots().setEpoch(7));
    Member alone = new Member("a");
    alone.changes.slots().setEpoch(7);
    assertRejected(
        "Node config epoch is already non-zero", () -> alone.changes.slots().setEpoch(8));
    assertThat(alone.known.currentEpoch).isEqualTo(7);
  }

  @Test
  void shouldBumpTheEpochOnlyIfItIsNotAlreadyTheHighest() {
    assertThat(changes.slots().bumpEpoch()).isTrue();
    assertThat(changes.slots().bumpEpoch()).isFalse();
    assertThat(member.self.configEpoch()).isEqualTo(6);
  }

  // Nodes

  @Test
  void shouldRejectMeetWithAnInvalidAddress() {
    assertRejected(
        "Invalid node address specified: nowhere:6379",
        () -> changes.meet("", 6379, 16379, "nowhere:6379"));
    assertRejected(
        "Invalid node address specified: 10.0.0.9:65536",
        () -> changes.meet("10.0.0.9", 65536, 16379, "10.0.0.9:65536"));
  }

  @Test
  void shouldRefuseToForgetItselfItsMasterOrAnUnknownNode() {
    changes.replicate(other.id());
    assertRejected("Unknown node " + UNKNOWN_ID, () -> changes.forget(UNKNOWN_ID));
    assertRejected(
        "I tried hard but I can't forget myself...", () -> changes.forget(member.self.id()));
    assertRejected("Can't forget my master!", () -> changes.forget(other.id()));
  }

  @Test
  void replicateShouldRequireAnEmptyNodeAndAMasterAsTarget() {
    assertRejected("Unknown node " + UNKNOWN_ID, () -> changes.replicate(UNKNOWN_ID));
    assertRejected("Can't replicate myself", () -> changes.replicate(member.self.id()));
    assertRejected(
        "I can only replicate a master, not a replica.", () -> changes.replicate(replica.id()));
    changes.slots().addSlots(0);
    assertRejected(
        "To set a master the node must be empty and without assigned slots.",
        () -> changes.replicate(other.id()));
  }

  @Test
  void shouldRejectFailoverWithoutAUsableMaster() {
    assertRejected(
        "You should send CLUSTER FAILOVER to a replica", () -> changes.failover(Failover.AGREED));
    changes.replicate(other.id());
    other.set(NodeFlag.FAILED, true);
    assertRejected(
        "Master is down or failed, please use CLUSTER FAILOVER FORCE",
        () -> changes.failover(Failover.AGREED));
    member.known.forget(other);
    assertRejected(
        "I'm a replica but my master is unknown to me", () -> changes.failover(Failover.FORCED));
  }

  @Test
  void takeoverShouldPromoteWithoutAnElection() {
    changes.replicate(other.id());
    changes.failover(Failover.TAKEN);
    member.durable.run();
    assertThat(member.self.isMaster()).isTrue();
    assertThat(slots.owner(1)).isEqualTo(member.self);
    assertThat(member.self.configEpoch()).isEqualTo(6);
    assertThat(member.host.masterIp).isEmpty();
  }

  @Test
  void shouldRejectResetOnAMasterWithKeys() {
    member.host.slotsWithKeys.set(0);
    assertRejected(
        "CLUSTER RESET can't be called with master nodes containing keys",
        () -> changes.reset(false));
  }

  @Test
  void onlyAHardResetShouldChangeTheNodeId() {
    changes.slots().addSlots(0);
    changes.reset(false);
    assertThat(member.known.nodes.all()).containsExactly(member.self);
    assertThat(slots.owner(0)).isNull();
    assertThat(member.self.id()).isEqualTo(Member.id("a"));
    changes.reset(true);
    assertThat(member.self.id()).isNotEqualTo(Member.id("a"));
    assertThat(member.known.currentEpoch).isZero();
  }

  @Test
  void forgetShouldSucceedForAnAlreadyBannedNode() {
    member.known.nodes.ban(UNKNOWN_ID, 2);
    changes.forget(UNKNOWN_ID);
    assertThat(member.known.nodes.forgotten()).containsEntry(UNKNOWN_ID, 2L);
    member.world.advance(2_001);
    assertRejected("Unknown node " + UNKNOWN_ID, () -> changes.forget(UNKNOWN_ID));
  }

  @Test
  void shouldBanAForgottenNodeForTheConfiguredTime() {
    changes.forget(other.id());
    member.world.advance(Member.BAN_SECONDS * 1000);
    assertThat(member.known.nodes.isForgotten(other.id())).isTrue();
    member.world.advance(1);
    assertThat(member.known.nodes.isForgotten(other.id())).isFalse();
  }
}
