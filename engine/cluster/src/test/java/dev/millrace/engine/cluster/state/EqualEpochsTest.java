package dev.millrace.engine.cluster.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests a master whose slot is claimed by another node with an equal config epoch. The master under
 * test has the smaller node ID.
 */
class EqualEpochsTest {
  private final Member member = new Member("a");

  EqualEpochsTest() {
    member.assign(member.self, 7, 1);
  }

  private void claimedBy(Node node, String name, long epoch) {
    Node asMaster = new Member("x").master(name, epoch, 1);
    member.packetHandler.handle(
        requireNonNull(node.outbound()),
        new Packet(
            PacketType.PONG,
            Member.voteRequest(asMaster, epoch, false),
            new Body.Nodes(List.of(), "")));
  }

  @Test
  void aPromotedReplicaShouldWinAnEpochTie() {
    Node successor = member.replica("b", member.self);

    claimedBy(successor, "b", 7);

    assertThat(member.self.master()).isSameAs(successor);
    assertThat(member.known.slots.owner(1)).isSameAs(successor);
  }

  @Test
  void shouldIgnoreASlotClaimWithAnOlderEpoch() {
    claimedBy(member.replica("b", member.self), "b", 6);

    assertThat(member.known.slots.owner(1)).isSameAs(member.self);
  }

  @Test
  void shouldBumpItsEpochOnACollisionWithAnotherMaster() {
    claimedBy(member.master("b", 2), "b", 7);

    assertThat(member.known.slots.owner(1)).isSameAs(member.self);
    assertThat(member.self.configEpoch()).isGreaterThan(7);
  }
}
