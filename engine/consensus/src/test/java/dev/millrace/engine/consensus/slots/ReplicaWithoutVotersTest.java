package dev.millrace.engine.consensus.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard with voters also has a replica without them. The key {@code b} is in that shard. */
@Tag("slow")
class ReplicaWithoutVotersTest {
  private static final Duration ELECTION = Duration.ofSeconds(12);

  private interface Script {
    void play(Shards cluster, Shard shard, Service replica) throws Exception;
  }

  private static void play(Script script) {
    World.run(
        1,
        world -> {
          Shards cluster = new Shards(world, 1_000);
          Shard shard = cluster.add("a", 2);
          cluster.add("b", 1);
          cluster.addPlain("c");
          cluster.create(3);
          cluster.require(shard.leader(), "SET b old");
          script.play(cluster, shard, cluster.startPlainReplica("outsider", shard.leader()));
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"CLUSTER FAILOVER", "CLUSTER FAILOVER FORCE"})
  void l5_aManualFailoverShouldNotPromoteIt(String command) {
    play((cluster, shard, replica) -> {
      cluster.require(replica, command);
      cluster.world.sleep(Duration.ofSeconds(1));

      assertThat(Shards.text(replica, "INFO replication")).contains("role:slave");
      cluster.require(shard.leader(), "SET b new");
    });
  }

  @Test
  void l5_mastersThatHaveRestartedShouldNotElectItWhileTheGroupIsDown() {
    play((cluster, shard, replica) -> {
      cluster.nodes().forEach(Service::kill);
      cluster.all.stream().skip(1).forEach(other -> other.leader().start());
      cluster.world.sleep(ELECTION);
      cluster.require(replica, "CLUSTER FAILOVER FORCE");
      cluster.world.sleep(ELECTION);

      assertThat(Shards.text(replica, "INFO replication")).contains("role:slave");
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void l5_ifItWinsAnywayBothDatasetsShouldBeKeptUntilTheOperatorChooses(boolean isGroupDown) {
    play((cluster, shard, replica) -> {
      if (isGroupDown) {
        shard.nodes().forEach(Service::kill);
      }
      cluster.require(replica, "CLUSTER FAILOVER TAKEOVER");
      cluster.world.sleep(Duration.ofSeconds(3));
      cluster.require(replica, "SET b new");
      shard.nodes().forEach(Service::start);
      cluster.world.sleep(ELECTION);

      assertThat(Shards.text(replica, "GET b")).isEqualTo("new");
      for (Service node : cluster.nodes()) {
        assertThat(node.call("GET", "b")).asString().contains("MOVED", Shard.addressOf(replica));
      }

      String id = Shards.text(replica, "CLUSTER MYID");
      replica.kill();
      cluster.nodes().forEach(node -> cluster.require(node, "CLUSTER FORGET " + id));
      cluster.require(shard.leader(), "CLUSTER ADDSLOTSRANGE 0 5460");
      cluster.world.sleep(ELECTION);
      assertThat(Shards.text(shard.leader(), "GET b")).isEqualTo("old");
    });
  }
}
