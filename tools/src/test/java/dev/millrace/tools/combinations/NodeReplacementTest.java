package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.Traffic;
import dev.millrace.tools.Waits;
import dev.millrace.tools.combinations.Deployment.Shard;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Replaces all three nodes of a shard under writes, by the manual's steps, while a Millrace replica
 * and a Redis are away.
 */
@Tag("server")
@Timeout(900)
class NodeReplacementTest {
  /** The keys with this hash tag are in slot 0, and so in the first shard. */
  private static final String TAG = "{06S}";

  private static final Release REDIS =
      (_, file) -> new ProcessBuilder(LaterPeers.REDIS_8.server().toString(), file.toString());

  private static Jvm jvm;

  @TempDir Path root;
  private final AtomicInteger acknowledged = new AtomicInteger();
  private volatile boolean isWriting = true;

  @BeforeAll
  static void prepareJvm() throws Exception {
    jvm = new Jvm();
  }

  @Test
  void absentReplicasShouldResumeAfterEveryNodeWasReplacedUnderSentinels() throws Exception {
    absentReplicasShouldResumeAfterEveryNodeWasReplaced(Kind.SENTINEL, Feature.ACL_USERS, "no");
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"CLUSTER, ACL_USERS, no", "VOTERS, ACL_USERS, no", "SENTINEL, TLS, yes"})
  void absentReplicasShouldResumeAfterEveryNodeWasReplaced(
      Kind kind, Feature feature, String compression) throws Exception {
    try (Site site = new Site(new Plan(0, kind, Set.of(feature), List.of()), jvm, root)) {
      site.nodeDirectives.addAll(
          List.of("aof-segment-size 256kb", "aof-compression " + compression));
      if (kind.isCluster()) {
        // The Redis has replica-priority 0. A cluster node cannot see that.
        site.nodeDirectives.add("repl-stock-replicas-promotable no");
      }
      try {
        replaceAll(site, compression.equals("yes"));
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(e + site.logs(), e);
      } finally {
        isWriting = false;
      }
    }
  }

  @Test
  @Tag("long")
  void aNodeThatTheVotersHaveForgottenShouldNotBeListedAsAbsent() throws Exception {
    try (Site site = new Site(new Plan(0, Kind.VOTERS, Set.of(), List.of()), jvm, root)) {
      Deployment deployment = startThreeNodes(site);
      Shard shard = deployment.shards.getFirst();
      Server leader = shard.master();
      Server gone = shard.others(leader).getFirst();
      Waits.until(
          "all nodes count",
          () -> assertThat(leader.run("INFO", "consensus")).contains("consensus_nodes:3"));
      gone.kill();
      Waits.until("it is listed", () -> assertThat(leader.info("absent_replicas")).isEqualTo("1"));

      Waits.until(
          "it is forgotten", () -> leader.run("MILLRACE", "CONSENSUS", "FORGET", gone.address()));

      Waits.until("it is gone", () -> assertThat(leader.info("absent_replicas")).isEqualTo("0"));
    }
  }

  private static Deployment startThreeNodes(Site site) throws Exception {
    Deployment deployment = Deployment.of(site);
    deployment.start();
    deployment.awaitReady();
    deployment.addNode(deployment.shards.getFirst());
    deployment.awaitReady();
    return deployment;
  }

  private void replaceAll(Site site, boolean isCompressed) throws Exception {
    Deployment deployment = startThreeNodes(site);
    Shard shard = deployment.shards.getFirst();
    Thread writer = Thread.ofPlatform().start(() -> keepWriting(shard));
    List<Server> away =
        List.of(leavingReplica(site, shard, jvm), leavingReplica(site, shard, REDIS));
    Server first = shard.master();
    first.run("SET", TAG + "text", "compressible ".repeat(200_000));
    Traffic.set(first.client(), TAG, 10, 1000, 1_000_000);
    first.run("BGREWRITEAOF");
    Waits.until(
        "the segments are stored as configured",
        () ->
            assertThat(!first.info("log_compressed_segments").equals("0")).isEqualTo(isCompressed));

    deployment.forgetAbsentServers();

    List<Server> originals = new ArrayList<>(shard.others(first));
    originals.add(first);
    for (Server old : originals) {
      replace(deployment, shard, old);
    }

    Server master = shard.master();
    assertThat(master.info("absent_replicas")).isEqualTo("2");
    assertThat(!master.info("log_compressed_segments").equals("0")).isEqualTo(isCompressed);
    isWriting = false;
    writer.join();
    for (Server replica : away) {
      replica.reconfigure("replicaof", master.host + " " + master.port);
      replica.start();
      Waits.until(
          replica + " equals the master",
          () ->
              assertThat(replica.run("DEBUG", "DIGEST")).isEqualTo(master.run("DEBUG", "DIGEST")));
      assertThat(master.info("last_resync")).contains("(IN_LOG)");
    }
  }

  /** Starts a replica that is no node of the deployment, and stops it once it has some writes. */
  private Server leavingReplica(Site site, Shard shard, Release release) throws IOException {
    Server master = shard.master();
    Server replica = site.newServer(Server.Role.NODE, release);
    replica.configure(
        List.of(
            "replicaof " + master.host + " " + master.port,
            "replica-priority 0",
            "enable-debug-command yes"));
    replica.removeOwnDirectives();
    replica.start();
    Waits.until(
        replica + " is in sync",
        () -> assertThat(replica.info("master_link_status")).isEqualTo("up"));
    Waits.until(
        replica + " has acknowledged an offset",
        () -> assertThat(master.run("ROLE")).containsPattern(", " + replica.port + ", [1-9]"));
    awaitWrites();
    replica.stop();
    return replica;
  }

  private void replace(Deployment deployment, Shard shard, Server old) throws Exception {
    deployment.addNode(shard);
    Server added = shard.nodes().getLast();
    Waits.until(
        added + " could serve every replica",
        () -> assertThat(added.info("log_covers_replicas")).isEqualTo("1"));
    assertThat(added.info("role")).isEqualTo("slave");
    deployment.awaitReady();
    if (old == shard.master()) {
      deployment.failOver(shard);
      deployment.awaitSuccessor(shard, old);
      deployment.awaitReady();
    }
    deployment.removeNode(shard, old);
    forget(deployment.site.plan.kind(), shard.master(), old);
    Waits.until(
        "the master does not list " + old,
        () ->
            assertThat(shard.master().run("INFO", "replication"))
                .doesNotContain("port=" + old.port + ","));
    awaitWrites();
  }

  /** In a cluster, removing the node has already done this. */
  private static void forget(Kind kind, Server master, Server gone) {
    if (!kind.isCluster()) {
      Waits.until(
          "the master forgets " + gone,
          () -> assertThat(master.run("MILLRACE", "FORGET", gone.host, gone.port)).isEqualTo("1"));
    }
  }

  private void awaitWrites() {
    int before = acknowledged.get();
    Waits.until("writes go on", () -> assertThat(acknowledged).hasValueGreaterThan(before + 10));
  }

  /** Tries each node in turn, until one accepts the writes. */
  private void keepWriting(Shard shard) {
    for (int turn = 0; isWriting; turn++) {
      List<Server> nodes = List.copyOf(shard.nodes());
      try (RespClient client = nodes.get(turn % nodes.size()).connect(Access.User.ADMIN)) {
        while (isWriting) {
          client.text("RPUSH", TAG + "list", acknowledged.get());
          acknowledged.incrementAndGet();
          Waits.pause(10);
        }
      } catch (IOException | RuntimeException | AssertionError notTheMaster) {
        Waits.pause(100);
      }
    }
  }
}
