package dev.millrace.engine.sentinel.watch.simulated;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.Writes;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests that simulated servers replicate, change roles and lose writes as redis-server does. */
class SimulatedRedisTest {
  private final Network network = new Network(new SplittableRandom(1), Mistake.NONE);
  private final Writes writes = new Writes();
  private final SimulatedRedis master = new SimulatedRedis(network, "a", writes);
  private final SimulatedRedis replica = new SimulatedRedis(network, "b", writes);

  SimulatedRedisTest() {
    master.start();
    replica.startAsReplicaOf(master);
    network.timeline.advance(5000);
  }

  @Test
  void shouldLoseUnreplicatedWritesWhenTheOldMasterIsDemoted() {
    Caller atMaster = new Caller(network, master);
    Caller atReplica = new Caller(network, replica);
    atMaster.call("INCR writes");
    network.timeline.advance(100);
    assertThat(atReplica.call("INCR writes")).isEqualTo("READONLY");
    network.cut(master, replica);
    int lost = Integer.parseInt(atMaster.call("INCR writes"));
    atReplica.call("SLAVEOF NO ONE");
    int kept = Integer.parseInt(atReplica.call("INCR writes"));
    network.heal(master, replica);
    atMaster.call("SLAVEOF " + replica.address + " 6379");
    network.timeline.advance(5000);
    assertThat(master.replication.linkUp()).isTrue();
    int dataset = master.replication.dataset();
    assertThat(dataset).isEqualTo(replica.replication.dataset());
    assertThat(writes.has(dataset, 1)).isTrue();
    assertThat(writes.has(dataset, kept)).isTrue();
    assertThat(writes.has(dataset, lost)).isFalse();
  }

  @Test
  void theFailoverCommandShouldLoseNoWrite() {
    Caller caller = new Caller(network, master);
    network.slowDown(200);
    caller.send("INCR writes");
    caller.send("FAILOVER TO " + replica.address + " 6379 TIMEOUT 5000");
    network.timeline.advance(10_000);
    assertThat(caller.received).containsExactly("1", "OK");
    assertThat(replica.replication.isMaster()).isTrue();
    assertThat(replica.replication.dataset()).isEqualTo(1);
    assertThat(master.replication.follows(replica.address, 6379)).isTrue();
  }

  @Test
  void shouldRunTransactionsAtomicallyAndSupportClientKill() {
    Caller other = new Caller(network, replica);
    Caller caller = new Caller(network, replica);
    other.call("SUBSCRIBE news");
    for (String command : new String[] {"MULTI", "SLAVEOF NO ONE", "CLIENT KILL TYPE pubsub"}) {
      caller.call(command);
    }
    assertThat(replica.replication.isMaster()).isFalse();
    assertThat(caller.call("EXEC")).isEqualTo("OK OK");
    assertThat(replica.replication.isMaster()).isTrue();
    network.timeline.advance(100);
    assertThat(other.received).containsExactly("subscribe news 1", "Connection closed");
    replica.busy = true;
    caller.call("MULTI");
    assertThat(caller.call("SLAVEOF a 6379")).isEqualTo("BUSY");
    assertThat(caller.call("EXEC")).isEqualTo("EXECABORT");
    caller.call("SCRIPT KILL");
    assertThat(caller.call("PING")).isEqualTo("PONG");
  }

  @Test
  void shouldRestorePersistedStateOnRestart() {
    Caller caller = new Caller(network, master);
    caller.call("INCR writes");
    network.timeline.advance(100);
    replica.kill();
    replica.start();
    assertThat(replica.replication.dataset()).isEqualTo(1);
    assertThat(replica.replication.follows(master.address, 6379)).isTrue();
    replica.kill();
    replica.startWithoutData();
    assertThat(replica.replication.dataset()).isEqualTo(0);
    network.timeline.advance(5000);
    assertThat(replica.replication.dataset()).isEqualTo(1);
  }

  @Test
  void shouldPassMessagesOnToSubscribersOfReplicas() {
    Caller subscriber = new Caller(network, replica);
    subscriber.call("SUBSCRIBE news");
    new Caller(network, master).call("PUBLISH news rain");
    network.timeline.advance(100);
    assertThat(subscriber.received).containsExactly("subscribe news 1", "message news rain");
  }
}
