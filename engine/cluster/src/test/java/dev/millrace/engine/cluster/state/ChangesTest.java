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

  private static void refuses(String words, ThrowingCallable change) {
    assertThatExceptionOfType(CommandError.class).isThrownBy(change).withMessage("ERR " + words);
  }

  // Slots

  @Test
  void shouldRejectBusyUnassignedOrDuplicateSlots() {
    refuses("Slot 1 is already busy", () -> changes.slots().addSlots(0, 1));
    refuses("Slot 0 is already unassigned", () -> changes.slots().deleteSlots(0));
    refuses("Slot 0 specified multiple times", () -> changes.slots().addSlots(0, 0));
    assertThat(slots.owner(0)).isNull();
  }

  @Test
  void shouldRejectSetslotWithTheWrongOwnerOrAnInvalidNode() {
    changes.slots().addSlots(0);
    refuses("I'm not the owner of hash slot 1", () -> changes.slots().moveSlot(1, other.id()));
    refuses("I'm already the owner of hash slot 0", () -> changes.slots().takeSlot(0, other.id()));
    refuses("I don't know about node " + UNKNOWN_ID, () -> changes.slots().moveSlot(0, UNKNOWN_ID));
    refuses("I don't know about node " + UNKNOWN_ID, () -> changes.slots().takeSlot(1, UNKNOWN_ID));
    refuses("Unknown node " + UNKNOWN_ID, () -> changes.slots().giveSlot(0, UNKNOWN_ID));
    refuses("Target node is not a master", () -> changes.slots().moveSlot(0, replica.id()));
    refuses("Target node is not a master", () -> changes.slots().giveSlot(0, replica.id()));
  }

  @Test
  void shouldRefuseToReassignASlotThatStillHasKeys() {
    changes.slots().addSlots(0);
    member.host.slotsWithKeys.set(0);
    refuses(
        "Can't assign hashslot 0 to a different node while I still hold keys for this hash slot.",
        () -> changes.slots().giveSlot(0, other.id()));
  }

  @Test
  void shouldRefuseToMoveSlotsOnAReplica() {
    changes.replicate(other.id());
    refuses("Please use SETSLOT only with masters.", changes.slots()::requireMaster);
  }

  @Test
  void shouldRejectFlushslotsWhileThereAreKeys() {
    member.host.slotsWithKeys.set(0);
    refuses("DB must be empty to perform CLUSTER FLUSHSLOTS.", changes.slots()::flushSlots);
  }

  @Test
  void shouldBumpTheEpochAndBroadcastAfterImportingASlot() {
    changes.slots().takeSlot(1, other.id());
    changes.slots().giveSlot(1, member.self.id());
    assertThat(slots.owner(1)).isEqualTo(member.self);
    assertThat(slots.comingFrom(1)).isNull();
    assertThat(member.self.configEpoch()).isEqualTo(6);
    member.durable.run();
    assertThat(member.sentTo(other)).containsExactly(PacketType.PONG);
    assertThat(member.lastTo(other).header().slots()).isEqualTo(Member.slots(1));
  }

  @Test
  void shouldBecomeAReplicaAfterGivingAwayTheLastSlot() {
    changes.slots().addSlots(0, 2);
    changes.slots().giveSlot(0, other.id());
    assertThat(member.self.isMaster()).isTrue();
    changes.slots().giveSlot(2, other.id());
    assertThat(member.self.master()).isEqualTo(other);
  }

  // Epochs

  @Test
  void shouldAllowSetConfigEpochOnlyOnAFreshNode() {
    refuses("Invalid config epoch specified: -1", () -> changes.slots().setEpoch(-1));
    refuses(
        "The user can assign a config epoch only when the node does not know any other node.",
        () -> changes.slots().setEpoch(7));
    Member alone = new Member("a");
    alone.changes.slots().setEpoch(7);
    refuses("Node config epoch is already non-zero", () -> alone.changes.slots().setEpoch(8));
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
    refuses(
        "Invalid node address specified: nowhere:6379",
        () -> changes.meet("", 6379, 16379, "nowhere:6379"));
    refuses(
        "Invalid node address specified: 10.0.0.9:65536",
        () -> changes.meet("10.0.0.9", 65536, 16379, "10.0.0.9:65536"));
  }

  @Test
  void shouldRefuseToForgetItselfItsMasterOrAnUnknownNode() {
    changes.replicate(other.id());
    refuses("Unknown node " + UNKNOWN_ID, () -> changes.forget(UNKNOWN_ID));
    refuses("I tried hard but I can't forget myself...", () -> changes.forget(member.self.id()));
    refuses("Can't forget my master!", () -> changes.forget(other.id()));
  }

  @Test
  void replicateShouldRequireAnEmptyNodeAndAMasterAsTarget() {
    refuses("Unknown node " + UNKNOWN_ID, () -> changes.replicate(UNKNOWN_ID));
    refuses("Can't replicate myself", () -> changes.replicate(member.self.id()));
    refuses("I can only replicate a master, not a replica.", () -> changes.replicate(replica.id()));
    changes.slots().addSlots(0);
    refuses(
        "To set a master the node must be empty and without assigned slots.",
        () -> changes.replicate(other.id()));
  }

  @Test
  void shouldRejectFailoverWithoutAUsableMaster() {
    refuses(
        "You should send CLUSTER FAILOVER to a replica", () -> changes.failover(Failover.AGREED));
    changes.replicate(other.id());
    other.set(NodeFlag.FAILED, true);
    refuses(
        "Master is down or failed, please use CLUSTER FAILOVER FORCE",
        () -> changes.failover(Failover.AGREED));
    member.known.forget(other);
    refuses(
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
    assertThat(member.host.follows).isEmpty();
  }

  @Test
  void shouldRejectResetOnAMasterWithKeys() {
    member.host.slotsWithKeys.set(0);
    refuses(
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
    member.world.pass(2_001);
    refuses("Unknown node " + UNKNOWN_ID, () -> changes.forget(UNKNOWN_ID));
  }

  @Test
  void shouldBanAForgottenNodeForTheConfiguredTime() {
    changes.forget(other.id());
    member.world.pass(Member.BAN_SECONDS * 1000);
    assertThat(member.known.nodes.isForgotten(other.id())).isTrue();
    member.world.pass(1);
    assertThat(member.known.nodes.isForgotten(other.id())).isFalse();
  }
}
