package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.LiveServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a rolling upgrade from an earlier release, and the downgrade back, while clients write.
 * Follows the procedure in docs/upgrading.md.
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
  @CsvSource({
    "0.5.0, SENTINEL",
    "0.5.0, CLUSTER",
    "0.5.0, VOTERS",
    "0.6.0, SENTINEL",
    "0.6.0, CLUSTER",
    "0.6.0, VOTERS",
    "0.7.0, SENTINEL",
    "0.7.0, CLUSTER",
    "0.7.0, VOTERS"
  })
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void upgradeAndDowngradeShouldLoseNoAcknowledgedWrite(String version, Kind kind)
      throws Exception {
    Plan plan = new Plan(0, kind, Set.of(Feature.ACL_USERS, Feature.CONSUMER), List.of());
    try (Site site = new Site(plan, new Jvm(), root);
        LiveServer scratch =
            new LiveServer(Files.createDirectory(root.resolve("scratch")), "--appendonly", "no")) {
      try {
        run(new PreviousRelease(version), site, scratch.port());
      } catch (Exception | AssertionError e) {
        throw new AssertionError(trace + "\n" + e + site.logs(), e);
      }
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

      List<PluginKeys> keys = new ArrayList<>(writePluginKeys(deployment, "previous"));
      site.install(site.jvm);
      restartAll(deployment, operator, workload);
      assertThat(deployment.servers()).noneMatch(previous::isRunBy);
      keys.forEach(written -> deployment.shards.forEach(written::check));

      keys.addAll(writePluginKeys(deployment, "current"));
      site.install(previous);
      restartAll(deployment, operator, workload);
      assertThat(deployment.servers()).allMatch(previous::isRunBy);
      keys.forEach(written -> deployment.shards.forEach(written::check));

      keys.forEach(written -> deployment.shards.forEach(written::delete));
      workload.check(trace.secondsToRestore());
    }
  }

  /** Writes keys that the next start loads from a base, and others that it replays. */
  private static List<PluginKeys> writePluginKeys(Deployment deployment, String release) {
    PluginKeys inBase = new PluginKeys(release + "-base");
    PluginKeys inSegment = new PluginKeys(release + "-segment");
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
