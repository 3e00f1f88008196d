package dev.millrace.engine.cluster.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.Gossip;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests address reuse in a cluster of three masters. An unknown node replies at the address of the
 * second master, which is called the displaced node.
 */
class AddressesTest {
  private final Member member = new Member("a");
  private final Node displaced = member.master("b", 2, 2);
  private final Node third = member.master("c", 3, 3);
  private final Address taken = displaced.address();

  AddressesTest() {
    member.assign(member.self, 1, 1);
    Node stranger = new Member("x").master("y", 99, 2);
    member.packetHandler.handle(
        requireNonNull(displaced.outbound()),
        new Packet(
            PacketType.PONG,
            Member.voteRequest(stranger, 99, false),
            new Body.Nodes(List.of(), "")));
  }

  private void gossip(Address address, NodeFlag... flags) {
    member.receivePong(third, new Gossip(displaced.id(), 0, 0, address, Set.of(flags)));
  }

  @Test
  void shouldIgnoreEpochsAndSlotsIfAPongHasAnUnexpectedNodeId() {
    assertThat(displaced.configEpoch()).isEqualTo(2);
    assertThat(member.known.currentEpoch).isEqualTo(3);
    assertThat(displaced.address()).isEqualTo(Address.UNKNOWN);
    assertThat(member.known.isAvailable(2, displaced)).isFalse();
  }

  @Test
  void aNodeThatLostItsAddressShouldBeMarkedFailedOnceAQuorumAgrees() {
    member.failures.displaced(displaced, Member.TIMEOUT_MILLIS);
    assertThat(displaced.hasFailed()).isFalse();

    gossip(Address.UNKNOWN, NodeFlag.SUSPECTED, NodeFlag.NO_ADDRESS);

    assertThat(displaced.hasFailed()).isTrue();
  }

  @Test
  void aNodeThatLostItsAddressShouldEventuallyBeMarkedFailedWithoutAQuorum() {
    member.failures.displaced(displaced, Member.TIMEOUT_MILLIS);
    member.failures.displaced(displaced, 3 * Member.TIMEOUT_MILLIS);

    assertThat(member.sentTo(third)).endsWith(PacketType.FAIL);
  }

  @Test
  void aMinorityPartitionShouldNotMarkANodeFailedForLosingItsAddress() {
    member.failures.suspect(third);
    member.failures.displaced(displaced, Member.TIMEOUT_MILLIS);
    member.failures.displaced(displaced, 3 * Member.TIMEOUT_MILLIS);

    assertThat(displaced.hasFailed()).isFalse();
  }

  @Test
  void shouldIgnoreAGossipedAddressTakenByAnotherNode() {
    gossip(taken, NodeFlag.MASTER);
    assertThat(displaced.hasAddress()).isFalse();

    gossip(taken.withIp("10.0.1.1"), NodeFlag.MASTER);
    assertThat(displaced.address().ip()).isEqualTo("10.0.1.1");
  }

  @Test
  void aRestartShouldRestoreTheLastKnownAddressOfAPeer() throws NodesFileException {
    Node read = requireNonNull(member.restarted().nodes.find(displaced.id()));

    assertThat(read.address()).isEqualTo(taken);
  }
}
