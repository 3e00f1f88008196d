package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.process.ServerProcess;
import io.lettuce.core.cluster.SlotHash;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a cluster of Millrace, Redis 8.8 and Valkey 9.1 nodes while clients write. Runs reshards,
 * rebalances, concurrent slot imports and manual failovers in random order. Every migration has a
 * Millrace node as source or target, because Redis and Valkey cannot read each other's DUMP
 * payloads.
 */
@Tag("server")
@Tag("long")
@Timeout(300)
class ReshardingUnderWritesTest {
  private static final int SHARDS = 5;
  private static final int SHARD_SLOTS = 3277;

  /**
   * The number of slots in each shard that contain keys. The test uses the lowest slots of each
   * shard, because redis-cli moves those first.
   */
  private static final int USED_SLOTS = 16;

  private static final int ROUNDS = 2;

  private final SplittableRandom random = new SplittableRandom(Long.getLong("cluster.seed", 1));
  private final List<ProcessPeer> nodes = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  private interface Operation {
    void run() throws Exception;
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    nodes.forEach(ProcessPeer::close);
  }

  @Test
  void shouldNeitherLoseNorDuplicateAnAcknowledgedWrite() throws Exception {
    List<ProcessPeer> ours = Stream.generate(() -> start(LiveServer::startLean)).limit(3).toList();
    ProcessPeer redis = start(LaterPeers.REDIS_8::start);
    ProcessPeer valkey = start(LaterPeers.VALKEY_9::start);
    ProcessPeer replica = start(LiveServer::startLean);
    ProcessPeer replicaOfRedis = start(LiveServer::startLean);
    form();
    replicate(replica, ours.getFirst());
    replicate(replicaOfRedis, redis);
    List<CountingClient> clients = List.of(client("one"), client("two"), client("three"));
    List<Future<Long>> writes = clients.stream().map(threads::submit).toList();

    List<Operation> operations = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      for (ProcessPeer stock : List.of(redis, valkey)) {
        operations.add(() -> reshard(masterOf(stock, replicaOfRedis), ours.get(1)));
        operations.add(() -> reshard(ours.get(2), masterOf(stock, replicaOfRedis)));
      }
      operations.add(this::rebalance);
      operations.add(this::importConcurrently);
      operations.add(this::importConcurrently);
      operations.add(() -> failOver(ours.getFirst(), replica));
      operations.add(() -> failOver(redis, replicaOfRedis));
    }
    Collections.shuffle(operations, random);
    for (Operation operation : operations) {
      operation.run();
      awaitAgreement();
    }

    clients.forEach(CountingClient::stop);
    for (Future<Long> count : writes) {
      assertThat(count.get()).isGreaterThan(2L * SHARDS * USED_SLOTS);
    }
  }

  private ProcessPeer start(Function<String[], ProcessPeer> starter) {
    ProcessPeer node =
        starter.apply(
            new String[] {
              "--cluster-enabled", "yes",
              "--cluster-node-timeout", "10000",
              "--repl-diskless-sync-delay", "0",
              "--cluster-port", Integer.toString(ServerProcess.freePort())
            });
    nodes.add(node);
    return node;
  }

  private void form() {
    for (int i = 0; i < nodes.size(); i++) {
      ProcessPeer node = nodes.get(i);
      if (i < SHARDS) {
        int last = Math.min((i + 1) * SHARD_SLOTS, SlotHash.SLOT_COUNT) - 1;
        node.client().call("CLUSTER", "ADDSLOTSRANGE", i * SHARD_SLOTS, last);
      }
      node.client().call("CLUSTER", "SET-CONFIG-EPOCH", i + 1);
      String busPort = node.client().text("CONFIG", "GET", "cluster-port").replaceAll("\\D", "");
      for (ProcessPeer other : nodes.subList(0, i)) {
        other.client().call("CLUSTER", "MEET", "127.0.0.1", node.port(), busPort);
      }
    }
    awaitAgreement();
  }

  private void replicate(ProcessPeer replica, ProcessPeer master) {
    assertThat(replica.client().text("CLUSTER", "REPLICATE", id(master))).isEqualTo("OK");
    awaitAgreement();
  }

  private CountingClient client(String name) {
    List<String> keys =
        IntStream.iterate(0, n -> n + 1)
            .mapToObj(n -> name + ":" + n)
            .filter(key -> SlotHash.getSlot(key) % SHARD_SLOTS < USED_SLOTS)
            .limit(SHARDS * USED_SLOTS)
            .toList();
    return new CountingClient(nodes.getFirst().port(), keys);
  }

  private void reshard(ProcessPeer from, ProcessPeer to) throws Exception {
    String slots = Integer.toString(2 + random.nextInt(5));
    cli(
        "reshard",
        List.of(
            "--cluster-from",
            id(from),
            "--cluster-to",
            id(to),
            "--cluster-slots",
            slots,
            "--cluster-yes"));
  }

  /**
   * Runs {@code redis-cli --cluster rebalance}, with weights chosen to move six slots between two
   * masters.
   */
  private void rebalance() throws Exception {
    List<ProcessPeer> ours = ourMasters();
    List<String> options =
        new ArrayList<>(List.of("--cluster-threshold", "0.01", "--cluster-weight"));
    for (ProcessPeer node : nodes.stream().filter(ReshardingUnderWritesTest::isMaster).toList()) {
      int shift = node.equals(ours.get(0)) ? -6 : node.equals(ours.get(1)) ? 6 : 0;
      options.add(id(node) + "=" + (slots(node).cardinality() + shift));
    }
    int before = slots(ours.get(1)).cardinality();
    cli("rebalance", options);
    assertThat(slots(ours.get(1)).cardinality()).isEqualTo(before + 6);
  }

  private void importConcurrently() {
    List<ProcessPeer> ours = ourMasters();
    int[] slots = slots(ours.get(0)).stream().limit(2).toArray();
    String one = TwoMasters.move(ours.get(1), slots[0], slots[0]);
    String two = TwoMasters.move(ours.get(2), slots[1], slots[1]);
    requireCompleted(ours.get(1), one);
    requireCompleted(ours.get(2), two);
  }

  private static void requireCompleted(ProcessPeer target, String id) {
    TwoMasters.awaitState(target, id, "completed");
    assertThat(target.client().text("CLUSTER", "MIGRATION", "STATUS", "ID", id))
        .contains("state, completed");
  }

  private void failOver(ProcessPeer one, ProcessPeer other) {
    ProcessPeer replica = isMaster(one) ? other : one;
    assertThat(replica.client().text("CLUSTER", "FAILOVER")).isEqualTo("OK");
    until(() -> isMaster(replica) && isMaster(one) != isMaster(other));
  }

  private static ProcessPeer masterOf(ProcessPeer node, ProcessPeer successor) {
    return isMaster(node) ? node : successor;
  }

  /** The Millrace masters, in random order. */
  private List<ProcessPeer> ourMasters() {
    List<ProcessPeer> ours = new ArrayList<>(nodes);
    ours.removeIf(node -> !(node instanceof LiveServer) || !isMaster(node));
    Collections.shuffle(ours, random);
    return ours;
  }

  private void cli(String action, List<String> options) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("redis-cli", "--cluster", action));
    command.add("127.0.0.1:" + nodes.get(1).port());
    command.addAll(options);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  private void awaitAgreement() {
    until(() ->
        nodes.stream().map(ReshardingUnderWritesTest::view).distinct().count() == 1
            && view(nodes.getFirst()).size() == nodes.size()
            && nodes.stream().allMatch(ReshardingUnderWritesTest::isReady));
  }

  private static void until(Callable<Boolean> condition) {
    await()
        .atMost(TwoMasters.TIMEOUT)
        .pollInSameThread()
        .ignoreExceptionsInstanceOf(IllegalStateException.class)
        .until(condition);
  }

  private static boolean isReady(ProcessPeer node) {
    return node.client().text("CLUSTER", "INFO").contains("cluster_state:ok")
        && (isMaster(node) || node.client().text("INFO", "replication").contains("link_status:up"));
  }

  /** Returns this node's view of the cluster: the ID, master and slots of each known node. */
  private static List<String> view(ProcessPeer node) {
    return table(node)
        .map(fields -> fields.get(0) + fields.get(3) + fields.subList(8, fields.size()))
        .sorted()
        .toList();
  }

  private static Stream<List<String>> table(ProcessPeer node) {
    return node.client().text("CLUSTER", "NODES").lines().map(line -> List.of(line.split(" ")));
  }

  private static BitSet slots(ProcessPeer node) {
    BitSet slots = new BitSet();
    table(node)
        .filter(fields -> fields.get(2).contains("myself"))
        .flatMap(fields -> fields.stream().skip(8))
        .map(range -> List.of(range.split("-")))
        .forEach(ends ->
            slots.set(Integer.parseInt(ends.getFirst()), Integer.parseInt(ends.getLast()) + 1));
    return slots;
  }

  private static boolean isMaster(ProcessPeer node) {
    return node.client().text("ROLE").startsWith("[master");
  }

  private static String id(ProcessPeer node) {
    return node.client().text("CLUSTER", "MYID");
  }
}
