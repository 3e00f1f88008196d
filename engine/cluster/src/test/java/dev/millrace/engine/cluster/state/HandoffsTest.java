package dev.millrace.engine.cluster.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.cluster.state.Handoffs.Outcome;
import dev.millrace.engine.command.CommandError;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the transfer of slot ownership at the end of a migration. The node under test is one of
 * three masters, and is either the source or the target.
 */
class HandoffsTest {
  private final Member member = new Member("a");
  private final Node source = member.master("b", 2, 2, 3);
  private final Node third = member.master("c", 3, 4);
  private final Handoffs handoffs =
      new Handoffs(member.world, member.host, member.known, member.sender, member.durable);
  private final List<Outcome> outcomes = new ArrayList<>();

  HandoffsTest() {
    member.assign(member.self, 1, 0, 1);
  }

  private void pongFrom(Node node) {
    member.durable.run();
    requireNonNull(node.outbound()).pongsReceived = requireNonNull(node.outbound()).pingsSent;
    node.pingSentMillis = 0;
    handoffs.onPacket(Member.voteRequest(node, member.known.currentEpoch, false));
  }

  private boolean claim() {
    return handoffs.claim(Member.slots(2), source, 100, outcomes::add);
  }

  private long reserveEpochs() {
    long epoch = handoffs.reserveEpochs();
    pongFrom(third);
    return epoch;
  }

  @Test
  void shouldClaimSlotsOnlyAfterAMajorityConfirmsTheEpoch() {
    handoffs.reserveEpochs();
    assertThat(claim()).isFalse();
    pongFrom(third);

    long epoch = reserveEpochs();

    assertThat(member.lastTo(third).header().currentEpoch())
        .isEqualTo(EpochReservation.override(epoch));
    assertThat(claim()).isTrue();
    assertThat(member.self.configEpoch()).isEqualTo(epoch);
  }

  @Test
  void shouldClaimSlotsOnlyAfterImportedKeysAreReplicated() {
    member.replica("d", member.self);
    member.host.replicasOffset = 99;
    reserveEpochs();
    assertThat(claim()).isFalse();

    member.host.replicasOffset = 100;
    reserveEpochs();
    assertThat(claim()).isTrue();
  }

  @Test
  void aSlotImportShouldRecheckOwnershipIfTheSourceNodeBumpsItsEpoch() {
    long epoch = reserveEpochs();
    assertThat(claim()).isTrue();
    pongFrom(third);

    source.configEpoch = EpochReservation.fence(epoch);
    pongFrom(source);
    handoffs.tick();
    pongFrom(source);
    assertThat(outcomes).isEmpty();

    member.claims.onClaim(third, epoch + 3, Member.slots(2, 4));
    pongFrom(third);
    assertThat(outcomes).containsExactly(Outcome.LOST);
  }

  @Test
  void shouldAllowOneSlotHandoffAtATime() {
    handoffs.pause(1, Member.slots(0), 1_000);

    assertThatThrownBy(() -> handoffs.pause(2, Member.slots(1), 1_000))
        .isInstanceOf(CommandError.class);
    assertThatThrownBy(() -> handoffs.reserve(2, 7, 1_000)).isInstanceOf(CommandError.class);
  }

  @Test
  void aSlotMigrationTimeoutShouldNotBumpTheEpochPastALaterElection() {
    handoffs.pause(1, Member.slots(0), 1_000);
    handoffs.reserve(1, 4, 1_000);
    member.known.observeEpoch(7);

    member.world.advance(1_000);
    handoffs.tick();

    assertThat(member.self.configEpoch()).isEqualTo(5);
  }
}
