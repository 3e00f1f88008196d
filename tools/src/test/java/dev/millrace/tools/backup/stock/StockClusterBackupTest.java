package dev.millrace.tools.backup.stock;

import static dev.millrace.tools.EveryType.send;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.backup.ManualPages;
import dev.millrace.tools.backup.RunningBackup;
import dev.millrace.tools.backup.source.ClusterNode;
import dev.millrace.tools.backup.source.MasterPolls;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.restore.ShardSlots;
import dev.millrace.tools.restore.SlotHistory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A stock cluster gains a shard under writes, and the steps that a restore prints bring it back.
 */
@Timeout(300)
@Tag("server")
class StockClusterBackupTest {
  /** The slot of the hash tag {@code b}. */
  private static final int SLOT = 3300;

  private static final long REFUSED_MILLIS = 5000;

  @TempDir Path root;
  private final SplittableRandom random = new SplittableRandom(3);
  private final Map<String, String> model = new HashMap<>();

  /** The running servers, with their bus ports. */
  private final Map<RealRedis, Integer> nodes = new HashMap<>();

  private Function<String[], RealRedis> program = RealRedis::start;
  private int database;

  private record Snapshot(long second, Map<String, String> keys, Set<String> slots) {}

  @Test
  void aClusterOfRedis8ShouldComeBackWithItsSlotsAndKeys() throws Exception {
    program = LaterPeers.REDIS_8::start;
    backUpAndRestore(List.of());
  }

  @Test
  @Tag("long")
  void aClusterOfRedis7ShouldComeBackWithItsSlotsAndKeys() throws Exception {
    backUpAndRestore(List.of());
  }

  @Test
  @Tag("long")
  void aClusterOfValkeyShouldComeBackWithItsSlotsAndKeys() throws Exception {
    program = LaterPeers.VALKEY_9::start;
    database = 2;
    backUpAndRestore(List.of("--cluster-databases", "3"));
  }

  @Test
  void aPollShouldReplaceAConnectionThatTheServerHasClosed() throws Exception {
    RealRedis node = start(List.of("--cluster-enabled", "yes"));
    Address address = Address.parse("127.0.0.1:" + node.port());
    try (MasterPolls polls = new MasterPolls(new Login())) {
      for (int i = 0; i < 2; i++) {
        assertThat(polls.poll(address, view(node).toList())).as("poll " + i).hasSize(1);
        send(node, "CLIENT KILL TYPE normal");
      }
    }
  }

  @Test
  void aSourceShouldNotStoreAMoveBeforeItsNewTargetIsListed() throws Exception {
    RealRedis source = start(List.of("--cluster-enabled", "yes"));
    RealRedis target = start(List.of("--cluster-enabled", "yes"));
    send(source, "CLUSTER ADDSLOTSRANGE 0 16383;" + meet(target));
    awaitCluster();
    send(source, "SET b 1");
    DirectoryLocation stored = new DirectoryLocation(root.resolve("backup"));
    try (RunningBackup backup = new RunningBackup(source.port(), root.resolve("backup"))) {
      backup.awaitCaughtUp();
      Location shard = stored.resolve(stored.shards().getFirst().name());
      // Move just after a poll, so that a commit is due before the next one.
      send(target, "CONFIG RESETSTAT");
      await(() -> target.info("commandstats").containsKey("cmdstat_cluster|nodes"));
      send(target, "CLUSTER SETSLOT " + SLOT + " IMPORTING " + id(source));
      send(source, "CLUSTER SETSLOT " + SLOT + " MIGRATING " + id(target));
      migrate(source, target, 1);
      long deleted = source.offset();

      await(() -> shard.timeline().branches().getLast().end() >= deleted);
      assertThat(stored.shards()).hasSize(2);
    }
  }

  @AfterEach
  void stopNodes() {
    nodes.keySet().forEach(RealRedis::close);
    nodes.clear();
  }

  private void backUpAndRestore(List<String> more) throws Exception {
    List<String> options =
        Stream.concat(Stream.of("--cluster-enabled", "yes"), more.stream()).toList();
    RealRedis source = start(options);
    RealRedis other = start(options);
    RealRedis target = start(options);
    send(source, "CLUSTER SET-CONFIG-EPOCH 1;CLUSTER ADDSLOTSRANGE 0 8000");
    send(other, "CLUSTER SET-CONFIG-EPOCH 2;CLUSTER ADDSLOTSRANGE 8001 16383;" + meet(source));
    send(target, meet(source) + ";" + meet(other));
    awaitCluster();
    List<Snapshot> snapshots = new ArrayList<>();
    try (RunningBackup backup = new RunningBackup(other.port(), root.resolve("backup"))) {
      write();
      backup.awaitCaughtUp();
      snapshots.add(snapshot(backup));
      writePastRefusal(backup);

      send(target, "CLUSTER SETSLOT " + SLOT + " IMPORTING " + id(source));
      send(source, "CLUSTER SETSLOT " + SLOT + " MIGRATING " + id(target));
      migrate(source, target, 20);
      await(() -> recorded(target).imported().get(SLOT));
      writePastRefusal(backup);
      snapshots.add(snapshot(backup));
      writePastRefusal(backup);

      migrate(source, target, 1000);
      for (RealRedis node : List.of(target, source, other)) {
        send(node, "CLUSTER SETSLOT " + SLOT + " NODE " + id(target));
      }
      await(() -> recorded(target).owned().get(SLOT));
      writePastRefusal(backup);
      snapshots.add(snapshot(backup));
    }
    assertThat(CommandLineRun.of("backup", "status", root.resolve("backup")).status()).isZero();
    for (Snapshot snapshot : snapshots) {
      stopNodes();
      restore(snapshot.second);
      // A node that was marked as failed before the join stays so for two timeouts.
      for (int millis : List.of(2000, 15_000)) {
        nodes.keySet().forEach(node -> send(node, "CONFIG SET cluster-node-timeout " + millis));
        awaitCluster();
      }
      assertThat(slots()).isEqualTo(snapshot.slots);
      snapshot.keys.forEach(
          (key, value) -> assertThat(route("GET", key)).as(key).endsWith("\n" + value + "\r\n"));
      assertThat(
              nodes.keySet().stream()
                  .mapToInt(node -> Integer.parseInt(node.client().text("DBSIZE")))
                  .sum())
          .isEqualTo(snapshot.keys.size());
    }
  }

  /** Runs the printed commands, with free ports in place of theirs. */
  private void restore(long second) {
    CommandLineRun run =
        CommandLineRun.of(
            "restore",
            root.resolve("backup"),
            root.resolve("at-" + second),
            "--for-redis",
            "--to",
            "@" + second);
    assertThat(run.status()).as(run.err()).isZero();
    Map<String, RealRedis> byPort = new HashMap<>();
    for (String line : run.lines().stream().filter(each -> each.startsWith("  ")).toList()) {
      List<String> words = ManualPages.words(line, Map.of());
      if (words.contains("--port")) {
        byPort.put(words.getLast(), start(words.subList(0, words.indexOf("--port"))));
      } else {
        send(
            Objects.requireNonNull(byPort.get(words.get(words.indexOf("-p") + 1))),
            words.contains("MEET")
                ? meet(Objects.requireNonNull(byPort.get(words.getLast())))
                : line.substring(line.indexOf("CLUSTER")));
      }
    }
  }

  private RealRedis start(List<String> options) {
    int bus = ServerProcess.freePort();
    RealRedis node =
        program.apply(
            Stream.concat(options.stream(), Stream.of("--cluster-port", "" + bus))
                .toArray(String[]::new));
    nodes.put(node, bus);
    await(() -> node.infoField("persistence", "loading").equals("0"));
    send(node, "SELECT " + database);
    return node;
  }

  private String meet(RealRedis node) {
    return "CLUSTER MEET 127.0.0.1 " + node.port() + " " + nodes.get(node);
  }

  private static String id(RealRedis node) {
    return node.client().text("CLUSTER", "MYID");
  }

  private static Stream<ClusterNode> view(RealRedis node) {
    return ClusterNode.parse(node.client().text("CLUSTER", "NODES")).stream();
  }

  private void awaitCluster() {
    for (RealRedis node : nodes.keySet()) {
      await(() ->
          node.client().text("CLUSTER", "INFO").contains("cluster_state:ok")
              && view(node).filter(ClusterNode::isUp).count() == nodes.size());
    }
  }

  /** The owned and the open slots of each node that has any, without node IDs. */
  private Set<String> slots() {
    return nodes.keySet().stream()
        .flatMap(node -> view(node).filter(line -> line.is("myself")))
        .map(line -> String.join(" ", line.fields()).replaceAll(".*connected|\\w{40}", ""))
        .filter(slots -> !slots.isEmpty())
        .collect(Collectors.toSet());
  }

  private ShardSlots recorded(RealRedis node) throws Exception {
    return SlotHistory.of(new DirectoryLocation(root.resolve("backup")))
        .newest()
        .getOrDefault("shard-" + id(node).substring(0, 8), ShardSlots.NONE);
  }

  private void migrate(RealRedis source, RealRedis target, int count) {
    Object keys = source.client().call("CLUSTER", "GETKEYSINSLOT", SLOT, count);
    for (Object key : (List<?>) Objects.requireNonNull(keys)) {
      assertThat(source.client().text("MIGRATE", "127.0.0.1", target.port(), key, database, 30_000))
          .isEqualTo("OK");
    }
  }

  /** Runs a command as a cluster client does, and returns the raw reply. */
  private String route(Object... command) {
    String reply = nodes.keySet().iterator().next().client().wire(command);
    while (reply.startsWith("-MOVED") || reply.startsWith("-ASK")) {
      int port = Integer.parseInt(reply.strip().replaceAll(".*:", ""));
      RespClient next =
          nodes.keySet().stream()
              .filter(node -> node.port() == port)
              .findAny()
              .orElseThrow()
              .client();
      if (reply.startsWith("-ASK")) {
        next.call("ASKING");
      }
      reply = next.wire(command);
    }
    return reply;
  }

  private void write() {
    for (int i = 0; i < 30; i++) {
      String key = (random.nextBoolean() ? "{b}" : "key") + random.nextInt(500);
      assertThat(route("APPEND", key, i + ",")).startsWith(":");
      model.merge(key, i + ",", String::concat);
    }
  }

  /** Keeps a move and a snapshot apart, by the timestamps that the backup has taken. */
  private void writePastRefusal(RunningBackup backup) {
    backup.awaitCaughtUp();
    long end = System.currentTimeMillis() + REFUSED_MILLIS;
    await(() -> {
      write();
      return System.currentTimeMillis() > end;
    });
    backup.awaitCaughtUp();
  }

  private Snapshot snapshot(RunningBackup backup) {
    long second = System.currentTimeMillis() / 1000;
    await(() -> System.currentTimeMillis() / 1000 > second);
    backup.awaitCaughtUp();
    return new Snapshot(second, Map.copyOf(model), slots());
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofSeconds(60)).pollInSameThread().until(condition);
  }
}
