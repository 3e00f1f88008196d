package dev.millrace.engine.sentinel.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests that simulated servers replicate, change roles and lose writes as redis-server does. */
class SimulatedRedisTest {
  private final Writes writes = new Writes();

  @FunctionalInterface
  private interface Scenario {
    void play(World world, SimulatedRedis master, SimulatedRedis replica) throws IOException;
  }

  private void withReplica(Scenario scenario) {
    World.run(
        1,
        world -> {
          SimulatedRedis master = new SimulatedRedis(world, "a", writes);
          SimulatedRedis replica = new SimulatedRedis(world, "b", writes);
          master.start();
          replica.startAsReplicaOf(master);
          world.sleep(Duration.ofSeconds(5));
          scenario.play(world, master, replica);
        });
  }

  private static String call(RespClient client, String command) throws IOException {
    return String.join(" ", Link.words(client.call(command.split(" "))));
  }

  @Test
  void shouldLoseUnreplicatedWritesWhenTheOldMasterIsDemoted() {
    withReplica((world, master, replica) -> {
      RespClient atMaster = world.connect(master.host);
      RespClient atReplica = world.connect(replica.host);
      call(atMaster, "INCR writes");
      world.sleep(Duration.ofMillis(100));
      assertThat(call(atReplica, "INCR writes")).startsWith("READONLY");
      world.route(master.host, replica.host).stallFrom(master.host);
      int lost = Integer.parseInt(call(atMaster, "INCR writes"));
      call(atReplica, "SLAVEOF NO ONE");
      int kept = Integer.parseInt(call(atReplica, "INCR writes"));
      world.route(master.host, replica.host).resume();
      call(atMaster, "SLAVEOF " + replica.host.address() + " 6379");
      world.sleep(Duration.ofSeconds(5));
      assertThat(master.replication.linkUp()).isTrue();
      int dataset = master.replication.dataset();
      assertThat(dataset).isEqualTo(replica.replication.dataset());
      assertThat(writes.has(dataset, 1)).isTrue();
      assertThat(writes.has(dataset, kept)).isTrue();
      assertThat(writes.has(dataset, lost)).isFalse();
    });
  }

  @Test
  void theFailoverCommandShouldLoseNoWrite() {
    withReplica((world, master, replica) -> {
      RespClient caller = world.connect(master.host);
      world.route(master.host, replica.host).delay(Duration.ofMillis(200));
      assertThat(call(caller, "INCR writes")).isEqualTo("1");
      assertThat(call(caller, "FAILOVER TO " + replica.host.address() + " 6379 TIMEOUT 5000"))
          .isEqualTo("OK");
      world.sleep(Duration.ofSeconds(10));
      assertThat(replica.replication.isMaster()).isTrue();
      assertThat(replica.replication.dataset()).isEqualTo(1);
      assertThat(master.replication.follows(replica.host.address(), 6379)).isTrue();
    });
  }

  @Test
  void shouldRunTransactionsAtomicallyAndSupportClientKill() {
    withReplica((world, master, replica) -> {
      RespClient other = world.connect(replica.host);
      RespClient caller = world.connect(replica.host);
      call(other, "SUBSCRIBE news");
      for (String command : new String[] {"MULTI", "SLAVEOF NO ONE", "CLIENT KILL TYPE pubsub"}) {
        call(caller, command);
      }
      assertThat(replica.replication.isMaster()).isFalse();
      assertThat(call(caller, "EXEC")).isEqualTo("OK OK");
      assertThat(replica.replication.isMaster()).isTrue();
      world.sleep(Duration.ofMillis(100));
      assertThatThrownBy(other::read).isInstanceOf(EOFException.class);
      replica.busy = true;
      call(caller, "MULTI");
      assertThat(call(caller, "SLAVEOF a 6379")).startsWith("BUSY");
      assertThat(call(caller, "EXEC")).startsWith("EXECABORT");
      call(caller, "SCRIPT KILL");
      assertThat(call(caller, "PING")).isEqualTo("PONG");
    });
  }

  @Test
  void shouldRestorePersistedStateOnRestart() {
    withReplica((world, master, replica) -> {
      RespClient caller = world.connect(master.host);
      call(caller, "INCR writes");
      world.sleep(Duration.ofMillis(100));
      replica.kill();
      replica.start();
      assertThat(replica.replication.dataset()).isEqualTo(1);
      assertThat(replica.replication.follows(master.host.address(), 6379)).isTrue();
      replica.kill();
      replica.startWithoutData();
      assertThat(replica.replication.dataset()).isEqualTo(0);
      world.sleep(Duration.ofSeconds(5));
      assertThat(replica.replication.dataset()).isEqualTo(1);
    });
  }

  @Test
  void shouldPassMessagesOnToSubscribersOfReplicas() {
    withReplica((world, master, replica) -> {
      RespClient subscriber = world.connect(replica.host);
      assertThat(call(subscriber, "SUBSCRIBE news")).isEqualTo("subscribe news 1");
      call(world.connect(master.host), "PUBLISH news rain");
      world.sleep(Duration.ofMillis(100));
      assertThat(Link.words(subscriber.read())).containsExactly("message", "news", "rain");
    });
  }
}
