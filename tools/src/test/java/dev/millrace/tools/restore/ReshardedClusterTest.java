package dev.millrace.tools.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.backup.RunningBackup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisAskDataException;
import redis.clients.jedis.exceptions.JedisMovedDataException;
import redis.clients.jedis.params.MigrateParams;
import redis.clients.jedis.util.JedisClusterCRC16;
import redis.clients.jedis.util.SafeEncoder;

/**
 * Tests the change stream, its example consumer and a backup during both atomic and key-by-key slot
 * migrations.
 */
@Tag("server")
@Tag("long")
@Timeout(300)
class ReshardedClusterTest {
  private static final String HOST = "127.0.0.1";
  private static final String STREAM = "changes";
  private static final int SLOTS = 16384;

  /**
   * The hash tags of the test's keys. The first tag makes some keys hash to the same slot as the
   * change stream's own key.
   */
  private static final List<String> TAGS = List.of(STREAM, "a", "b", "c");

  @TempDir Path root;

  private final SplittableRandom random = new SplittableRandom(53);
  private final Map<String, String> model = new HashMap<>();
  private final List<LiveServer> servers = new ArrayList<>();
  private final List<Process> programs = new ArrayList<>();
  private LiveServer first;
  private LiveServer second;

  @BeforeEach
  void form() throws Exception {
    first = node();
    second = node();
    first.client().clusterAddSlotsRange(0, SLOTS / 2 - 1);
    second.client().clusterAddSlotsRange(SLOTS / 2, SLOTS - 1);
    for (LiveServer master : List.of(first, second)) {
      until(() -> master.client().clusterInfo().contains("cluster_state:ok"));
    }
  }

  @AfterEach
  void stop() throws Exception {
    for (Process program : programs) {
      program.destroyForcibly().waitFor();
    }
    for (LiveServer server : servers) {
      server.close();
    }
  }

  private LiveServer start(String... options) throws Exception {
    servers.add(new LiveServer(Files.createTempDirectory(root, "node"), options));
    return servers.getLast();
  }

  private LiveServer node() throws Exception {
    String bus = Integer.toString(ServerProcess.freePort());
    LiveServer node =
        start(
            "--cluster-enabled",
            "yes",
            "--cluster-port",
            bus,
            "--change-stream-key",
            STREAM,
            "--repl-diskless-sync-delay",
            "0");
    send(node, "CLUSTER", "SET-CONFIG-EPOCH", servers.size());
    if (servers.size() > 1) {
      send(servers.getFirst(), "CLUSTER", "MEET", HOST, node.port(), bus);
    }
    return node;
  }

  private static ConditionFactory longAwait() {
    return Awaitility.await().pollInSameThread().atMost(Duration.ofSeconds(40)).ignoreExceptions();
  }

  private static void until(Callable<Boolean> condition) {
    longAwait().until(condition);
  }

  private static Object send(LiveServer node, String command, Object... arguments) {
    Object reply =
        node.client()
            .sendCommand(
                () -> SafeEncoder.encode(command),
                Stream.of(arguments).map(String::valueOf).toArray(String[]::new));
    return reply == null ? List.of() : SafeEncoder.encodeObject(reply);
  }

  private LiveServer at(int port) {
    return servers.stream().filter(server -> server.port() == port).findAny().orElseThrow();
  }

  /** Runs a command, following redirects as a cluster client does. */
  private void run(LiveServer node, String command, Object... arguments) {
    try {
      send(node, command, arguments);
    } catch (JedisMovedDataException moved) {
      run(at(moved.getTargetNode().getPort()), command, arguments);
    } catch (JedisAskDataException ask) {
      LiveServer target = at(ask.getTargetNode().getPort());
      send(target, "ASKING");
      send(target, command, arguments);
    }
  }

  /**
   * Runs random writes. Most are APPENDs, so that a lost, duplicated or reordered change is
   * detected.
   */
  private void write() {
    for (int i = 0; i < 150; i++) {
      String key = "{" + TAGS.get(random.nextInt(TAGS.size())) + "}" + random.nextInt(20);
      if (random.nextInt(5) == 0) {
        run(first, "DEL", key);
        model.remove(key);
      } else {
        run(first, "APPEND", key, i + ",");
        model.merge(key, i + ",", String::concat);
      }
    }
  }

  private static int slot(String tag) {
    return JedisClusterCRC16.getSlot(tag);
  }

  private static void awaitImport(LiveServer target, Object id) {
    until(() ->
        send(target, "CLUSTER", "MIGRATION", "STATUS", "ID", id).toString().contains("completed"));
  }

  private static void importSlot(LiveServer target, LiveServer source, String tag) {
    awaitImport(target, send(target, "CLUSTER", "MIGRATION", "IMPORT", slot(tag), slot(tag)));
    awaitCleanup(source, tag);
  }

  private static void awaitCleanup(LiveServer node, String tag) {
    until(() ->
        send(node, "XREVRANGE", STREAM, "+", "-", "COUNT", 1).toString().contains("migration, out")
            && node.client().clusterCountKeysInSlot(slot(tag)) == 0);
  }

  /** Moves a slot key by key, and runs {@code halfway} when some keys have moved. */
  private static void migrate(LiveServer target, LiveServer source, String tag, Runnable halfway) {
    int slot = slot(tag);
    target.client().clusterSetSlotImporting(slot, source.client().clusterMyId());
    source.client().clusterSetSlotMigrating(slot, target.client().clusterMyId());
    migrateKeys(target, source, slot, 5);
    halfway.run();
    migrateKeys(target, source, slot, 1000);
    for (LiveServer node : List.of(target, source)) {
      node.client().clusterSetSlotNode(slot, target.client().clusterMyId());
    }
  }

  private static void migrateKeys(LiveServer target, LiveServer source, int slot, int count) {
    String[] keys = source.client().clusterGetKeysInSlot(slot, count).toArray(String[]::new);
    source.client().migrate(HOST, target.port(), 0, 30_000, new MigrateParams(), keys);
  }

  private static Map<String, String> content(Jedis client) {
    return client.keys("*").stream().collect(Collectors.toMap(key -> key, client::get));
  }

  /** Reads all entries of a node's change stream. */
  private static List<Map<String, String>> changes(LiveServer node) {
    List<Map<String, String>> changes = new ArrayList<>();
    Object last = "0";
    while (send(node, "XREAD", "BLOCK", 1500, "STREAMS", STREAM, last) instanceof List<?> reply
        && !reply.isEmpty()) {
      for (Object entry : (List<?>) ((List<?>) reply.getFirst()).get(1)) {
        last = ((List<?>) entry).getFirst();
        List<?> words = (List<?>) ((List<?>) entry).get(1);
        changes.add(new HashMap<>());
        for (int i = 0; i < words.size(); i += 2) {
          changes.getLast().put(words.get(i).toString(), words.get(i + 1).toString());
        }
      }
    }
    return changes;
  }

  private static Set<String> kinds(LiveServer node) {
    return changes(node).stream()
        .map(change ->
            Stream.of("command", "migration", "transaction", "snapshot")
                .filter(change::containsKey)
                .map(field -> field.matches("command|migration") ? change.get(field) : field)
                .collect(Collectors.joining(" ")))
        .collect(Collectors.toSet());
  }

  /**
   * Adds a replica to this master, and then breaks the replication link. This stalls any slot
   * import into the master, because an import waits for the replicas. The import's status stays at
   * "following".
   */
  private LiveServer stalledReplicaOf(LiveServer master) throws Exception {
    LiveServer replica = replicaOf(master);
    send(replica, "CONFIG", "SET", "masterauth", "wrong");
    send(replica, "CLIENT", "KILL", "TYPE", "master");
    return replica;
  }

  private LiveServer replicaOf(LiveServer master) throws Exception {
    LiveServer replica = node();
    String id = master.client().clusterMyId();
    until(() -> replica.client().clusterReplicate(id).equals("OK"));
    until(() -> replica.client().info("replication").contains("master_link_status:up"));
    for (LiveServer node : List.of(first, second)) {
      until(() -> node.client().clusterReplicas(id).size() == 1);
    }
    return replica;
  }

  @Test
  void theChangeStreamShouldDistinguishSlotMigrationFromClientWrites() throws Exception {
    LiveServer replica = stalledReplicaOf(second);
    send(first, "SET", "{b}1", "base");
    Object id = send(second, "CLUSTER", "MIGRATION", "IMPORT", slot("b"), slot("b"));
    until(() ->
        send(second, "CLUSTER", "MIGRATION", "STATUS", "ALL").toString().contains("following"));
    send(first, "EVAL", "redis.call('incr', KEYS[1]) redis.call('incr', KEYS[1])", 1, "{b}2");
    longAwait().until(() -> kinds(second), Set.of("RESTORE in", "INCR in transaction")::equals);

    send(replica, "CONFIG", "SET", "masterauth", "");
    awaitImport(second, id);
    awaitCleanup(first, "b");
    migrate(first, second, "b", () -> send(first, "SET", "{c}", 1));
    LiveServer outside = start();
    send(first, "MIGRATE", HOST, outside.port(), "{c}", 0, 30_000);

    assertThat(kinds(first))
        .containsExactlyInAnyOrder(
            "SET", "INCR transaction", "UNLINK out", "RESTORE-ASKING in", "DEL");
    assertThat(kinds(second))
        .containsExactlyInAnyOrder("RESTORE in", "INCR in transaction", "DEL out");
    assertThat(kinds(replica)).isEqualTo(kinds(second));
  }

  @Test
  void clusterResetShouldStartANewChangeStream() throws Exception {
    LiveServer replica = replicaOf(second);
    send(second, "RPUSH", "{a}", "old");
    longAwait().until(() -> kinds(replica), Set.of("RPUSH")::equals);

    for (LiveServer master : List.of(first, second)) {
      master.client().clusterForget(replica.client().clusterMyId());
    }
    reuse(replica, "SOFT");
    send(second, "FLUSHALL");
    reuse(second, "HARD");
  }

  private static void reuse(LiveServer node, String reset) {
    List<?> old = (List<?>) ((List<?>) send(node, "XRANGE", STREAM, "-", "+")).getFirst();
    send(node, "CLUSTER", "RESET", reset);
    node.client().clusterAddSlotsRange(0, SLOTS - 1);
    until(() -> node.client().set("{a}", "new").equals("OK"));

    assertThat(kinds(node)).containsExactly("SET");
    assertThat((List<?>) send(node, "XRANGE", STREAM, "-", "+")).hasSize(1);
    assertThatThrownBy(() -> send(node, "XREAD", "STREAMS", STREAM, old.getFirst()))
        .hasMessageContaining("history that this server does not know");
  }

  @Test
  void changeStreamReadsShouldGetTryagainUntilAReplicaSyncsWithItsNewMaster() throws Exception {
    LiveServer replica = replicaOf(second);
    send(second, "RPUSH", "{a}", "old");
    send(first, "SET", "{b}", "new");
    send(replica, "READONLY");
    longAwait().until(() -> kinds(replica), Set.of("RPUSH")::equals);

    send(replica, "CONFIG", "SET", "masterauth", "wrong");
    replica.client().clusterReplicate(first.client().clusterMyId());
    assertThatThrownBy(() -> kinds(replica)).hasMessageStartingWith("TRYAGAIN");

    send(replica, "CONFIG", "SET", "masterauth", "");
    longAwait().until(() -> kinds(replica).stream().anyMatch(kind -> kind.startsWith("SET")));
    assertThat(kinds(replica)).noneMatch(kind -> kind.startsWith("RPUSH"));
  }

  @Test
  void aChangeStreamSnapshotShouldMarkTheKeysOfAnUnfinishedSlotImport() throws Exception {
    stalledReplicaOf(second);
    send(first, "SET", "{b}", "copied");
    send(second, "RPUSH", "{a}", "own");
    send(second, "CLUSTER", "MIGRATION", "IMPORT", slot("b"), slot("b"));
    until(() ->
        send(second, "CLUSTER", "MIGRATION", "STATUS", "ALL").toString().contains("following"));
    send(second, "CONFIG", "SET", "aof-retention-size", 0, "aof-retention-grace", 0);
    send(second, "BGREWRITEAOF");

    longAwait()
        .until(
            () -> kinds(second),
            Set.of("RPUSH snapshot", "SET in snapshot", "PING snapshot")::equals);
  }

  private Process consumer(LiveServer copy) throws IOException {
    programs.add(
        new ProcessBuilder(
                "/usr/bin/python3",
                "../docs/examples/copy-cluster.py",
                HOST + ":" + copy.port(),
                HOST + ":" + first.port())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(root.resolve("consumer.log").toFile()))
            .start());
    return programs.getLast();
  }

  private void awaitModelIn(LiveServer copy) {
    longAwait()
        .untilAsserted(() ->
            assertThat(content(copy.client()))
                .as(Files.readAllLines(root.resolve("consumer.log")).reversed().toString())
                .isEqualTo(model));
  }

  @Test
  void theExampleConsumerShouldSurviveTopologyChanges() throws Exception {
    LiveServer replica = replicaOf(second);
    LiveServer copy = start();
    Process consumer = consumer(copy);
    write();
    awaitModelIn(copy);

    // Migrate slots while the consumer is down. After its restart, it may read the target shard
    // first. It then sees keys arrive there before they leave the source shard. Migrate in both
    // directions, so that this happens whichever shard it reads first.
    consumer.destroyForcibly().waitFor();
    write();
    importSlot(second, first, "b");
    write();
    migrate(first, second, "a", this::write);
    write();
    migrate(first, second, "b", this::write);
    importSlot(second, first, "a");
    write();
    consumer(copy);
    awaitModelIn(copy);

    boolean atFirst = slot(STREAM) < SLOTS / 2;
    migrate(atFirst ? second : first, atFirst ? first : second, STREAM, this::write);
    send(replica, "CLUSTER", "FAILOVER");
    until(() -> second.client().info("replication").contains("master_link_status:up"));
    until(() -> first.client().clusterReplicas(replica.client().clusterMyId()).size() == 1);
    write();
    awaitModelIn(copy);
    assertThat(root.resolve("consumer.log")).content().doesNotContain("copying a shard again");

    List<Object> ranges = new ArrayList<>(List.of("MIGRATION", "IMPORT"));
    for (Object each : (List<?>) send(first, "CLUSTER", "SLOTS")) {
      List<?> range = (List<?>) each;
      if (((List<?>) range.get(2)).get(1).equals((long) replica.port())) {
        ranges.addAll(range.subList(0, 2));
      }
    }
    awaitImport(first, send(first, "CLUSTER", ranges.toArray()));
    write();
    awaitModelIn(copy);
  }

  @Test
  void pointInTimeRestoreShouldHandleHalfMigratedSlots() throws Exception {
    LiveServer replica = stalledReplicaOf(second);
    Path backup = root.resolve("backup");
    Map<Long, Map<String, String>> moments = new TreeMap<>();
    Runnable moment =
        () -> {
          write();
          long now = System.currentTimeMillis() / 1000;
          moments.put(now, Map.copyOf(model));
          until(() -> System.currentTimeMillis() / 1000 > now);
        };
    try (RunningBackup running = new RunningBackup(first.port(), backup)) {
      running.awaitCaughtUp();
      moment.run();
      send(second, "CLUSTER", "MIGRATION", "IMPORT", 0, SLOTS / 2 - 1);
      moment.run();
      send(second, "CLUSTER", "MIGRATION", "CANCEL", "ALL");
      moment.run();
      Object id = send(second, "CLUSTER", "MIGRATION", "IMPORT", slot("b"), slot("b"));
      moment.run();
      send(replica, "CONFIG", "SET", "masterauth", "");
      awaitImport(second, id);
      moment.run();
      migrate(first, second, "a", moment);
      moment.run();
      running.awaitCaughtUp();
    }
    LiveServer scratch = start();
    moments.forEach((time, expected) -> {
      scratch.client().flushAll();
      CommandLineRun run =
          CommandLineRun.of(
              "restore", backup, "--to", "@" + time, "--into", HOST + ":" + scratch.port());
      assertThat(run.err()).isEmpty();
      assertThat(content(scratch.client())).isEqualTo(expected);
    });
  }
}
