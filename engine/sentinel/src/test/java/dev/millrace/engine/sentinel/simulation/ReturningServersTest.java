package dev.millrace.engine.sentinel.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.Service;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests what Sentinel does when a server returns with stale data, or an unrelated server appears at
 * a known address.
 */
@Tag("slow")
class ReturningServersTest {
  LongStream seeds() {
    return LongStream.of(1, 2);
  }

  private void withSeeds(Consumer<Simulation> scenario) {
    seeds().forEach(seed -> Simulation.run(seed, scenario));
  }

  @Test
  void shouldNotPromoteAStaleFormerMaster() {
    withSeeds(simulation -> restartFormerMaster(simulation, SimulatedRedis::start));
  }

  @Test
  void shouldNotPromoteAFormerMasterThatNeverResynced() {
    withSeeds(simulation ->
        restartFormerMaster(
            simulation, former -> former.startAsReplicaOf(successor(simulation.group()))));
  }

  @Test
  void restartedSentinelsShouldNotPromoteAStaleFormerMaster() {
    withSeeds(simulation ->
        restartFormerMaster(
            simulation,
            former -> {
              simulation.deployment.sentinels.forEach(Service::kill);
              simulation.deployment.sentinels.forEach(Service::start);
              former.start();
            }));
  }

  @Test
  void aManualFailoverShouldPromoteAStaleFormerMaster() {
    withSeeds(simulation -> {
      Group group = simulation.group();
      SimulatedRedis former = group.servers().getFirst();
      loseSuccessorToo(simulation);
      former.start();
      simulation.advance(20_000);
      Service sentinel = simulation.deployment.sentinels.get(0);
      simulation.await(
          () -> sentinel.call("SENTINEL", "FAILOVER", group.name()) instanceof Reply.Status,
          60_000);
      simulation.await(() -> simulation.isReportedByAll(former), 60_000);
    });
  }

  private static void restartFormerMaster(Simulation simulation, Consumer<SimulatedRedis> start) {
    Group group = simulation.group();
    SimulatedRedis successor = loseSuccessorToo(simulation);
    int last = successor.replication.dataset();
    start.accept(group.servers().getFirst());
    simulation.advance(60_000);
    assertThat(simulation.isReportedByAll(successor)).as("%s", simulation.deployment).isTrue();
    successor.start();
    simulation.advance(5_000);
    group.servers().forEach(SimulatedRedis::start);
    simulation.awaitConvergence();
    simulation.checkHas(group, last);
  }

  /**
   * Kills the master, waits for the failover, and lets the new master accept writes. Then kills all
   * servers, and returns the one that was promoted.
   */
  private static SimulatedRedis loseSuccessorToo(Simulation simulation) {
    Group group = simulation.group();
    SimulatedRedis former = group.servers().getFirst();
    simulation.advance(20_000);
    former.kill();
    simulation.await(() -> simulation.deployment.hasMasterOtherThan(former, group), 90_000);
    simulation.advance(20_000);
    group.servers().forEach(SimulatedRedis::kill);
    simulation.advance(10_000);
    return successor(group);
  }

  private static SimulatedRedis successor(Group group) {
    return group.servers().stream()
        .skip(1)
        .filter(server -> server.replication.isMaster())
        .findFirst()
        .orElseThrow();
  }

  @Test
  void shouldNotReconfigureAnUnrelatedServerEvenDuringAFailover() {
    withSeeds(simulation -> {
      Group group = simulation.group();
      SimulatedRedis replica = group.servers().getLast();
      replica.kill();
      SimulatedRedis unrelated = new SimulatedRedis(simulation.world, "stranger", replica.writes);
      unrelated.needsPassword = replica.needsPassword;
      unrelated.host.moveTo(replica.host.address());
      replica.host.moveTo(simulation.deployment.unusedAddress());
      unrelated.start();
      for (int keys = 1 + simulation.world.random().nextInt(100); keys > 0; keys--) {
        unrelated.replication.write(unrelated.writes);
      }
      int dataset = unrelated.replication.dataset();
      simulation.advance(40_000);
      simulation.world.dns().register(replica.host);
      replica.start();
      simulation.awaitConvergence();

      SimulatedRedis master = group.servers().getFirst();
      master.kill();
      simulation.await(() -> simulation.deployment.hasMasterOtherThan(master, group), 90_000);
      master.start();
      simulation.awaitConvergence();

      assertThat(unrelated.replication.isMaster()).isTrue();
      assertThat(unrelated.replication.dataset()).isEqualTo(dataset);
    });
  }

  @Test
  void shouldReattachAReplicaRestartedAsAnEmptyMaster() {
    withSeeds(simulation -> {
      SimulatedRedis replica = simulation.group().servers().getLast();
      replica.replication.promote();
      replica.saveConfiguration();
      replica.kill();
      replica.startWithoutData();
      simulation.awaitConvergence();
    });
  }
}
