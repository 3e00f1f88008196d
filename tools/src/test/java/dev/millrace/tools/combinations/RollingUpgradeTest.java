package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.millrace.tools.LiveServer;
import dev.millrace.tools.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.util.JedisClusterCRC16;

/**
 * Tests a rolling upgrade from the latest release, while clients write. Follows the procedure in
 * docs/upgrading.md.
 */
@Tag("server")
@Tag("long")
class RollingUpgradeTest {
  /** Long enough that the master puts a checksum before the command in the replication stream. */
  private static final String LONG_VALUE = "v".repeat(5000);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private final Story trace = new Story();

  @ParameterizedTest
  @EnumSource(names = {"SENTINEL", "CLUSTER", "VOTERS"})
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void anUpgradeShouldLoseNoAcknowledgedWrite(Kind kind) throws Exception {
    Plan plan = new Plan(0, kind, Set.of(Feature.ACL_USERS, Feature.CONSUMER), List.of());
    try (Site site = new Site(plan, new Jvm(), root);
        LiveServer scratch =
            new LiveServer(Files.createDirectory(root.resolve("scratch")), "--appendonly", "no")) {
      try {
        run(new PreviousRelease(), site, scratch.port());
      } catch (Exception | AssertionError e) {
        throw new AssertionError(trace + "\n" + e + site.logs(), e);
      }
    }
  }

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void slotsShouldMoveWithVotersAcrossAnUpgrade() throws Exception {
    Plan plan = new Plan(0, Kind.CLUSTER_WITH_VOTERS, Set.of(Feature.ACL_USERS), List.of());
    try (Site site = new Site(plan, new Jvm(), root);
        LiveServer scratch =
            new LiveServer(Files.createDirectory(root.resolve("scratch")), "--appendonly", "no")) {
      try {
        moveSlots(new PreviousRelease(), site, scratch.port());
      } catch (Exception | AssertionError e) {
        throw new AssertionError(trace + "\n" + e + site.logs(), e);
      }
    }
  }

  private void moveSlots(PreviousRelease previous, Site site, int scratchPort) throws Exception {
    SplittableRandom random = new SplittableRandom(site.plan.seed());
    site.install(previous);
    Cluster cluster = (Cluster) Deployment.of(site);
    cluster.start();
    cluster.awaitReady();
    try (Workload workload = new Workload(cluster, scratchPort, random.split())) {
      Operator operator = new Operator(cluster, workload, trace, random.split());
      workload.start();
      int slot = JedisClusterCRC16.getSlot(Workload.TAGS.getFirst());
      Deployment.Shard first = cluster.ownerOf(slot);
      Deployment.Shard second = cluster.shards.get(1 - cluster.shards.indexOf(first));
      site.install(site.jvm);
      for (Server voter : cluster.monitors) {
        restart(voter, cluster);
      }
      // Each shard changes its release while the slot is open: one as its source, one as its
      // target. In between, the shards run different releases.
      cluster.migrateSlot(slot, second, () -> replaceWithOpenSlot(first, cluster, workload));
      cluster.awaitReady();
      cluster.importSlot(slot, first, () -> {});
      cluster.awaitReady();
      cluster.importSlot(slot, second, () -> {});
      cluster.awaitReady();
      cluster.migrateSlot(slot, first, () -> {});
      cluster.awaitReady();
      cluster.migrateSlot(slot, second, () -> replaceWithOpenSlot(second, cluster, workload));
      cluster.awaitReady();
      cluster.importSlot(slot, first, () -> {});
      cluster.awaitReady();
      assertThat(cluster.servers()).noneMatch(previous::isRunBy);
      for (Deployment.Shard shard : cluster.shards) {
        operator.failOver(shard);
      }
      assertThat(cluster.ownerOf(slot)).isEqualTo(first);
      workload.awaitWrites();
      workload.check(trace.secondsToRestore());
    }
  }

  /** A cluster with an open slot is not ready, so this waits only for the shard's replication. */
  private void replaceWithOpenSlot(Deployment.Shard shard, Cluster cluster, Workload workload) {
    Server leader = shard.master();
    for (Server node : List.of(shard.others(leader).getFirst(), leader)) {
      trace.add("restart of " + node + " while a slot is open");
      assertThatNoException()
          .isThrownBy(() -> {
            node.stop();
            node.start();
            Waits.until(
                node + " is in sync",
                () -> assertThat(node.run("INFO", "consensus")).contains("consensus_in_sync:1"));
            workload.awaitWrites();
          });
    }
    assertThat(shard.master()).isNotEqualTo(leader);
    for (Deployment.Shard each : cluster.shards) {
      Waits.until(
          each.name() + " has the slot open",
          () -> assertThat(each.master().run("CLUSTER", "NODES")).contains("["));
    }
  }

  private void run(PreviousRelease previous, Site site, int scratchPort) throws Exception {

    SplittableRandom random = new SplittableRandom(site.plan.seed());
    site.install(previous);
    Deployment deployment = Deployment.of(site);
    deployment.start();
    deployment.awaitReady();
    try (Workload workload = new Workload(deployment, scratchPort, random.split())) {
      Operator operator = new Operator(deployment, workload, trace, random.split());
      workload.start();

      List<PluginKeys> keys = writePluginKeys(deployment);
      site.install(site.jvm);
      restartAll(deployment, operator, workload);
      assertThat(deployment.servers()).noneMatch(previous::isRunBy);
      keys.forEach(written -> deployment.shards.forEach(written::check));

      keys.forEach(written -> deployment.shards.forEach(written::delete));
      workload.check(trace.secondsToRestore());
    }
  }

  /** Writes keys that the next start loads from a base, and others that it replays. */
  private static List<PluginKeys> writePluginKeys(Deployment deployment) {
    PluginKeys inBase = new PluginKeys("base");
    PluginKeys inSegment = new PluginKeys("segment");
    for (Deployment.Shard shard : deployment.shards) {
      inBase.write(shard);
      shard.nodes().forEach(RollingUpgradeTest::rewrite);
      inSegment.write(shard);
    }
    return List.of(inBase, inSegment);
  }

  private static void rewrite(Server node) {
    node.run("BGREWRITEAOF");
    Waits.until(
        node + " has a new base",
        () ->
            assertThat(node.run("INFO", "persistence"))
                .contains(
                    "aof_rewrite_scheduled:0",
                    "aof_rewrite_in_progress:0",
                    "aof_last_bgrewrite_status:ok"));
  }

  /**
   * Performs a rolling restart, starting with the Sentinels or voters. In each shard it restarts
   * the replica, fails over, and restarts the former master.
   */
  private void restartAll(Deployment deployment, Operator operator, Workload workload)
      throws Exception {
    for (Server monitor : deployment.monitors) {
      restart(monitor, deployment);
    }
    for (Deployment.Shard shard : deployment.shards) {
      Server master = shard.master();
      Server replica = shard.others(master).getFirst();
      String library =
          "#!lua name=long\nredis.register_function('f', function() end) -- "
              + LONG_VALUE
              + replica;
      restart(replica, deployment);
      master.run("FUNCTION", "LOAD", "REPLACE", library);
      workload.awaitWrites();
      operator.failOver(shard);
      workload.awaitWrites();
      shard.awaitReplication();
      restart(master, deployment);
      assertThat(replica.run("INFO", "stats")).contains("sync_full:0");
      assertThat(shard.nodes())
          .allMatch(
              node -> node.run("FUNCTION", "LIST", "WITHCODE").contains(LONG_VALUE + replica));
    }
  }

  private void restart(Server server, Deployment deployment) throws IOException {
    trace.add("restart of " + server);
    server.stop();
    server.start();
    deployment.awaitReady();
  }
}
