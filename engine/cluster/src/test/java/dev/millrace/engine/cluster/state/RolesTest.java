package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.cluster.state.MasterData.Finding;
import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Gossip;
import dev.millrace.engine.cluster.wire.NodeFlag;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RolesTest {
  private final Member member = new Member("a");
  private final Node master = member.master("b", 1, 1);
  private final Node other = member.master("c", 2, 2);

  @Test
  void shouldFollowTheSuccessorOfADemotedMaster() {
    member.roles.follow(master);
    member.roles.checkMaster();
    assertThat(member.self.master()).isEqualTo(master);
    member.roles.markReplica(master, other);
    member.roles.checkMaster();
    assertThat(member.self.master()).isEqualTo(other);
    assertThat(member.host.masterIp).isEqualTo(other.address().ip());
  }

  @Test
  void shouldNotFollowItself() {
    member.roles.follow(master);
    member.roles.markReplica(master, member.self);
    member.roles.checkMaster();
    assertThat(member.self.master()).isEqualTo(master);
  }

  @Test
  void shouldAcceptWritesOnlyAfterThePromotionIsOnDisk() {
    member.roles.follow(master);
    member.world.slowDisk();
    member.roles.replaceMaster();
    member.durable.run();
    assertThat(slots().owner(1)).isEqualTo(member.self);
    assertThat(member.host.masterIp).isEqualTo(master.address().ip());
    member.world.completeWrite(null);
    assertThat(member.host.masterIp).isEmpty();
  }

  @Test
  void aDemotionShouldCancelAPromotionThatIsNotYetOnDisk() {
    member.roles.follow(master);
    member.world.slowDisk();
    member.roles.replaceMaster();
    member.durable.run();
    slots().freeAllOf(member.self);
    member.roles.follow(other);
    member.world.completeWrite(null);
    member.world.completeWrite(null);
    assertThat(member.host.masterIp).isEqualTo(other.address().ip());
  }

  private SlotTable slots() {
    return member.known.slots;
  }

  @Test
  void shouldUpdateTheMastersAddressFromGossip() {
    member.roles.follow(master);
    master.set(NodeFlag.SUSPECTED, true);
    Address elsewhere = master.address().withIp("10.0.0.200");
    member.receivePong(other, new Gossip(master.id(), 0, 0, elsewhere, Set.of(NodeFlag.MASTER)));
    assertThat(master.address()).isEqualTo(elsewhere);
    assertThat(member.host.masterIp).isEqualTo("10.0.0.200");
  }

  @Test
  void shouldEndShardSubscriptionsWhenAReplicaChangesItsShard() {
    Member replica = new Member("a");
    Node first = replica.master("b", 1, 1, 2);
    Node second = replica.master("c", 2, 3);
    replica.roles.follow(first);
    replica.host.left.clear();
    replica.roles.follow(first);
    assertThat(replica.host.left.stream()).isEmpty();
    replica.roles.follow(second);
    assertThat(replica.host.left.stream()).containsExactly(1, 2);
  }

  @Test
  void shouldKeepTheShardIdAcrossAFailover() {
    Member replica = new Member("a");
    Node master = replica.master("b", 1, 1);
    replica.roles.follow(master);
    replica.roles.replaceMaster();
    assertThat(replica.self.shardId()).isEqualTo(master.shardId());
  }

  @Test
  void shouldStartAFailoverWhenTheMasterRestartsEmpty() {
    Member replica = new Member("a");
    Node master = replica.master("b", 1, 1);
    replica.roles.follow(master);
    assertThat(replica.known.masterData.checked(master.id(), Finding.FOREIGN))
        .as("before the first sync")
        .isFalse();
    replica.roles.checkMaster();
    replica.known.masterData.downtime().onAnyPacket(replica.world.now());
    replica.known.masterData.downtime().onTick(replica.world.now());
    replica.known.masterData.onState(false);
    assertThat(replica.known.masterData.checked(master.id(), Finding.FOREIGN)).isTrue();
    assertThat(replica.known.masterData.checked(master.id(), Finding.INCONCLUSIVE)).isTrue();
    replica.candidacy.advance();
    replica.world.advance(1_000);
    replica.candidacy.advance();
    replica.durable.run();
    assertThat(replica.lastTo(master).header().forced()).isTrue();
    replica.changes.replicate(master.id());
    assertThat(replica.known.masterData.checked(master.id(), Finding.INTACT)).isFalse();
  }
}
