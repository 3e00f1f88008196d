package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a cluster in which each shard is a consensus group, and the voters elect the masters. */
@Timeout(180)
@Tag("server")
class ShardsTest {
  private static final int PER_SHARD = 2;
  private static final String KEY_OF_LAST_SLOT = "k10322";

  private final List<LiveServer> nodes = new ArrayList<>();

  private String state(int number) {
    return nodes.get(number).connect().text("MILLRACE", "CONSENSUS");
  }

  private int awaitLeader(int shard) {
    int[] leader = {-1};
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          for (int i = shard * PER_SHARD; i < (shard + 1) * PER_SHARD; i++) {
            if (nodes.get(i).isAlive() && state(i).contains("state, leading")) {
              leader[0] = i;
            }
          }
          return leader[0] >= 0;
        });
    return leader[0];
  }

  private static void startNode(List<LiveServer> nodes, VoterProcess voter, String group) {
    int port = ServerProcess.freePort();
    nodes.add(
        LiveServer.start(
            "--cluster-enabled",
            "yes",
            "--cluster-port",
            Integer.toString(port),
            "--consensus-group",
            group,
            "--consensus-timeout",
            "500",
            "--consensus-voters",
            VoterProcess.address(voter.port())));
  }

  @Test
  void slotsShouldMoveToTheElectedLeader() throws IOException, InterruptedException {
    int port = ServerProcess.freePort();
    try (VoterProcess voter = new VoterProcess(port, VoterProcess.address(port))) {
      for (int shard = 0; shard < 3; shard++) {
        for (int i = 0; i < PER_SHARD; i++) {
          startNode(nodes, voter, "shard" + shard);
        }
      }
      List<String> create = new ArrayList<>();
      create.addAll(List.of(Program.require("redis-cli").toString(), "--cluster", "create"));
      int[] leaders = new int[3];
      for (int shard = 0; shard < 3; shard++) {
        leaders[shard] = awaitLeader(shard);
        create.add(VoterProcess.address(nodes.get(leaders[shard]).port()));
      }
      create.add("--cluster-yes");
      assertThat(
              Program.run(nodes.getFirst().directory(), create.toArray(String[]::new))
                  .outputOfSuccess())
          .contains("All 16384 slots covered");
      RespClient any = nodes.get(leaders[0]).connect();
      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(
              () -> assertThat(any.text("CLUSTER", "NODES").split(" slave,", -1)).hasSize(4));

      int lost = leaders[1];
      nodes.get(lost).kill();
      int next = awaitLeader(1);
      assertThat(next).isNotEqualTo(lost);
      String newLeaderId = nodes.get(next).connect().text("CLUSTER", "MYID");
      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() ->
              assertThat(any.text("CLUSTER", "NODES"))
                  .containsPattern(newLeaderId + " \\S+ master\\S* [^\\n]* connected \\d+-\\d+"));
      nodes.get(lost).restart();
      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() ->
              assertThat(nodes.get(lost).connect().text("CLUSTER", "NODES"))
                  .containsPattern("myself,slave\\S* " + newLeaderId));
      assertThat(Map.of("told", String.valueOf(any.call("CLUSTER", "FAILOVER"))).get("told"))
          .contains("the voters elect the leader");
    } finally {
      nodes.forEach(LiveServer::close);
    }
  }

  @Test
  @Tag("long")
  void aFollowerShouldJoinTheClusterAutomatically() throws Exception {
    int port = ServerProcess.freePort();
    try (VoterProcess voter = new VoterProcess(port, VoterProcess.address(port))) {
      startNode(nodes, voter, "shard0");
      RespClient first = nodes.getFirst().client();
      eventually(() -> state(0), "leading");
      first.text("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
      eventually(() -> first.call("SET", "k", "v"), "OK");

      startNode(nodes, voter, "shard0");
      RespClient second = nodes.get(1).connect();
      eventually(() -> second.call("INFO", "consensus"), "consensus_in_sync:1");
      assertThat(second.text("CLUSTER", "NODES")).contains("myself,slave");
      second.text("CONFIG", "SET", "consensus-follower-reads", "yes");
      assertThat(second.wire("GET", "k")).contains("MOVED");
      second.text("READONLY");
      eventually(() -> second.call("GET", "k"), "v");
      String slot = second.text("CLUSTER", "KEYSLOT", "k");
      startNode(nodes, voter, "shard1");
      eventually(() -> state(2), "leading");
      String target = nodes.get(2).client().text("CLUSTER", "MYID");
      meet(first, nodes.get(2));
      eventually(() -> first.call("CLUSTER", "SETSLOT", slot, "MIGRATING", target), "OK");
      eventually(() -> second.call("GET", "k"), "MOVED");
      first.text("CLUSTER", "SETSLOT", slot, "STABLE");
      first.text("CLUSTER", "DELSLOTS", second.text("CLUSTER", "KEYSLOT", "other"));
      assertThat(second.wire("GET", "other")).contains("no longer owns a slot");

      first.text("CLUSTER", "ADDSLOTS", first.text("CLUSTER", "KEYSLOT", "other"));
      eventually(() -> nodes.get(1).connect().call("MILLRACE", "CONSENSUS", "TAKEOVER"), "OK");
      eventually(() -> nodes.get(1).connect().call("GET", "k"), "v");
      RespClient former = nodes.getFirst().connect();
      eventually(() -> former.call("CLUSTER", "NODES"), "myself,slave");

      assertThat(String.valueOf(former.call("CLUSTER", "RESET"))).contains("stop it");
      assertThat(former.text("INFO", "keyspace")).contains("keys=1");
    } finally {
      nodes.forEach(LiveServer::close);
    }
  }

  /** The former leader is still a master in its nodes.conf, and loses its slots in steps. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void l5_aFormerLeaderShouldKeepItsDataIfASlotHasMovedWhileItWasDown(boolean hasGainedSlot)
      throws Exception {
    int port = ServerProcess.freePort();
    try (VoterProcess voter = new VoterProcess(port, VoterProcess.address(port))) {
      startTwoShards(voter);
      RespClient successor = nodes.get(1).connect();
      RespClient other = nodes.get(2).connect();

      nodes.get(0).kill();
      eventually(() -> successor.call("GET", "k"), "v");
      if (hasGainedSlot) {
        moveEmptySlot(16382, other, successor);
      } else {
        moveEmptySlot(0, successor, other);
      }
      // So that the former leader hears from its successor first.
      nodes.get(2).kill();
      nodes.get(0).restart();
      RespClient former = nodes.get(0).connect();
      eventually(() -> former.call("INFO", "consensus"), "consensus_in_sync:1");

      assertThat(former.text("DEBUG", "DIGEST")).isEqualTo(successor.text("DEBUG", "DIGEST"));
      nodes.get(2).restart();
      eventually(() -> nodes.get(0).connect().call("MILLRACE", "CONSENSUS", "TAKEOVER"), "OK");
      eventually(() -> nodes.get(0).connect().call("GET", "k"), "v");
    } finally {
      nodes.forEach(LiveServer::close);
    }
  }

  @Test
  void l5_aDeposedLeaderShouldNeitherImportNorDeleteCopies() throws Exception {
    int port = ServerProcess.freePort();
    try (VoterProcess voter = new VoterProcess(port, VoterProcess.address(port))) {
      startTwoShards(voter);
      RespClient first = nodes.get(0).connect();
      RespClient other = nodes.get(2).connect();
      String source = other.text("CLUSTER", "MYID");
      copyLastSlotWithoutTakingIt(first, other);

      // Without the source, the successor keeps the copies. The leader forgets its successor and
      // ignores PONGs, so it cannot meet it again, and stays a master in the cluster.
      nodes.get(2).kill();
      first.text("DEBUG", "DROP-CLUSTER-PACKET-FILTER", 1);
      first.text("CLUSTER", "FORGET", nodes.get(1).client().text("CLUSTER", "MYID"));
      eventually(() -> nodes.get(1).connect().call("MILLRACE", "CONSENSUS", "TAKEOVER"), "OK");
      RespClient former = nodes.get(0).connect();

      eventually(() -> former.call("CLUSTER", "MIGRATION", "STATUS", "ALL"), "stopped leading");
      assertThat(former.wire("CLUSTER", "MIGRATION", "IMPORT", 16382, 16382))
          .contains("only a master can import slots");
      assertThat(former.wire("CLUSTER", "SETSLOT", 16383, "IMPORTING", source))
          .contains("only the shard's leader can change its slots");
      assertThat(former.text("CLUSTER", "NODES")).contains("myself,master");
      assertThat(former.text("DEBUG", "DIGEST"))
          .isEqualTo(nodes.get(1).connect().text("DEBUG", "DIGEST"));
    } finally {
      nodes.forEach(LiveServer::close);
    }
  }

  /** Without voters, the source would become a replica of the target. */
  @Test
  void aLeaderShouldNotTakeBackItsLastSlotsFromANewShard() throws Exception {
    int port = ServerProcess.freePort();
    try (VoterProcess voter = new VoterProcess(port, VoterProcess.address(port))) {
      startNode(nodes, voter, "shard0");
      startNode(nodes, voter, "shard1");
      eventually(() -> state(0), "leading");
      eventually(() -> state(1), "leading");
      RespClient source = nodes.get(0).connect();
      RespClient target = nodes.get(1).connect();
      source.text("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
      meet(source, nodes.get(1));
      eventually(() -> source.call("SET", "k", "v"), "OK");
      eventually(() -> target.call("GET", "k"), "MOVED");

      target.text("CLUSTER", "MIGRATION", "IMPORT", 0, 16383);

      eventually(() -> target.call("SET", "k", "new"), "OK");
      awaitNoKeys(source);
      assertThat(source.text("CLUSTER", "NODES")).doesNotContain("slave");
      assertThat(target.text("GET", "k")).isEqualTo("new");
    } finally {
      nodes.forEach(LiveServer::close);
    }
  }

  /** Node 0 leads node 1 and has the key "k". Node 2 leads a shard with the last two slots. */
  private void startTwoShards(VoterProcess voter) {
    startNode(nodes, voter, "shard0");
    eventually(() -> state(0), "leading");
    startNode(nodes, voter, "shard0");
    startNode(nodes, voter, "shard1");
    eventually(() -> state(2), "leading");
    RespClient first = nodes.get(0).connect();
    RespClient follower = nodes.get(1).connect();
    RespClient other = nodes.get(2).connect();
    first.text("CLUSTER", "ADDSLOTSRANGE", 0, 16381);
    other.text("CLUSTER", "ADDSLOTSRANGE", 16382, 16383);
    meet(first, nodes.get(2));
    eventually(() -> other.call("CLUSTER", "NODES"), "slave");
    eventually(() -> follower.call("CLUSTER", "INFO"), "cluster_state:ok");
    eventually(() -> follower.call("INFO", "consensus"), "consensus_in_sync:1");
    eventually(() -> first.call("SET", "k", "v"), "OK");
  }

  private static void awaitNoKeys(RespClient node) {
    await().atMost(Duration.ofSeconds(30)).until(() -> !node.text("INFO").contains("db0:"));
  }

  private static void meet(RespClient member, LiveServer node) {
    String bus = node.client().text("CONFIG", "GET", "cluster-port").replaceAll("\\D", "");
    member.text("CLUSTER", "MEET", "127.0.0.1", node.port(), bus);
  }

  /** The import cannot finish while the source ignores the target on the bus. */
  private static void copyLastSlotWithoutTakingIt(RespClient target, RespClient source) {
    eventually(() -> source.call("SET", KEY_OF_LAST_SLOT, "v"), "OK");
    source.text("CLUSTER", "FORGET", target.text("CLUSTER", "MYID"));
    target.text("CLUSTER", "MIGRATION", "IMPORT", 16383, 16383);
    eventually(() -> target.call("CLUSTER", "MIGRATION", "STATUS", "ALL"), "has not confirmed");
  }

  private static void moveEmptySlot(int slot, RespClient source, RespClient target) {
    String from = source.text("CLUSTER", "MYID");
    String to = target.text("CLUSTER", "MYID");
    eventually(() -> target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", from), "OK");
    eventually(() -> source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", to), "OK");
    target.text("CLUSTER", "SETSLOT", slot, "NODE", to);
    source.text("CLUSTER", "SETSLOT", slot, "NODE", to);
  }

  private static void eventually(Supplier<@Nullable Object> reply, String part) {
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () -> assertThat(RespClient.render(reply.get())).containsPattern("\\b" + part + "\\b"));
  }
}
