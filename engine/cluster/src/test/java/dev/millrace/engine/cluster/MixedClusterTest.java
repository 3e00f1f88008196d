package dev.millrace.engine.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.process.ServerProcess;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.sync.RedisAdvancedClusterCommands;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Tests a mixed cluster of Millrace and stock Redis nodes while unmodified client libraries write
 * to it. {@code redis-cli} creates the cluster with three masters, each with one replica.
 */
@Timeout(300)
@Tag("server")
@Tag("long")
class MixedClusterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int WRITES = 200;
  private static final int MASTERS = 3;

  private final List<ProcessPeer> nodes = new ArrayList<>();
  private final Map<String, AtomicLong> written = new ConcurrentHashMap<>();
  private final List<Thread> writers = new ArrayList<>();
  private volatile boolean done;

  @BeforeEach
  void makeCluster() {
    List<String> addresses = new ArrayList<>();
    for (int i = 0; i < 2 * MASTERS; i++) {
      String busPort = Integer.toString(ServerProcess.freePort());
      String[] arguments = {
        "--cluster-enabled", "yes", "--cluster-node-timeout", "2000", "--cluster-port", busPort
      };
      // One master (node 1) and one replica (node 3) are stock Redis. The rest are Millrace.
      boolean stock = i == 1 || i == 3;
      ProcessPeer node = stock ? RealRedis.start(arguments) : LiveServer.startLean(arguments);
      nodes.add(node);
      addresses.add("127.0.0.1:" + node.port() + "@" + busPort);
    }
    List<String> command = new ArrayList<>(List.of("--cluster", "create"));
    command.addAll(addresses);
    command.addAll(List.of("--cluster-replicas", "1", "--cluster-yes"));
    assertThat(redisCli(command)).contains("[OK] All 16384 slots covered.");
    awaitOk();
  }

  private static String redisCli(List<String> arguments) {
    List<String> command = new ArrayList<>(List.of(Program.require("redis-cli").toString()));
    command.addAll(arguments);
    return Program.run(Path.of("/"), command.toArray(String[]::new)).outputOfSuccess();
  }

  /** Waits until all nodes report a healthy cluster, retrying on LOADING errors. */
  private void awaitOk() {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IllegalStateException.class)
        .untilAsserted(() ->
            assertThat(nodes)
                .allSatisfy(node ->
                    assertThat(node.client().text("CLUSTER", "INFO"))
                        .contains("cluster_state:ok", "cluster_known_nodes:6")));
  }

  @AfterEach
  void stopAll() throws InterruptedException {
    done = true;
    for (Thread writer : writers) {
      writer.join();
    }
    nodes.forEach(ProcessPeer::close);
  }

  @Test
  void clientsShouldKeepWritingAfterEachMasterIsKilled() {
    write("jedis", this::writeByJedis);
    write("lettuce", this::writeByLettuce);
    write("redisson", this::writeByRedisson);
    awaitWrites();
    for (int master = 0; master < MASTERS; master++) {
      ProcessPeer killed = nodes.get(master);
      killed.kill();
      await()
          .atMost(TIMEOUT)
          .ignoreExceptionsInstanceOf(IllegalStateException.class)
          .untilAsserted(() ->
              assertThat(nodes.getLast().client().text("CLUSTER", "INFO"))
                  .contains("cluster_state:ok", "cluster_slots_fail:0"));
      awaitWrites();
    }
  }

  /** Waits until each client has completed another {@code WRITES} writes. */
  private void awaitWrites() {
    Map<String, Long> before =
        written.entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, each -> each.getValue().get()));
    await()
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(IllegalStateException.class)
        .untilAsserted(() ->
            assertThat(written)
                .allSatisfy((client, count) ->
                    assertThat(count.get())
                        .as(client)
                        .isGreaterThan(before.getOrDefault(client, 0L) + WRITES)));
  }

  private void write(String client, Runnable writer) {
    written.put(client, new AtomicLong());
    writers.add(Thread.ofPlatform().name(client).start(writer));
  }

  private void wrote(String client) {
    requireNonNull(written.get(client)).incrementAndGet();
  }

  private void writeByJedis() {
    Set<HostAndPort> known = Set.of(new HostAndPort("127.0.0.1", nodes.getLast().port()));
    try (var client = redis.clients.jedis.RedisClusterClient.builder().nodes(known).build()) {
      for (int i = 0; !done; i++) {
        try {
          client.set("jedis:" + i, "v");
          wrote("jedis");
        } catch (JedisException e) {
          pause();
        }
      }
    }
  }

  private void writeByLettuce() {
    RedisClusterClient client =
        RedisClusterClient.create(
            RedisURI.builder()
                .withHost("127.0.0.1")
                .withPort(nodes.getLast().port())
                .withTimeout(Duration.ofSeconds(2))
                .build());
    client.setOptions(
        ClusterClientOptions.builder()
            .topologyRefreshOptions(
                ClusterTopologyRefreshOptions.builder()
                    .enablePeriodicRefresh(Duration.ofSeconds(1))
                    .build())
            .build());
    try {
      RedisAdvancedClusterCommands<String, String> commands = client.connect().sync();
      for (int i = 0; !done; i++) {
        try {
          commands.set("lettuce:" + i, "v");
          wrote("lettuce");
        } catch (RedisException e) {
          pause();
        }
      }
    } finally {
      client.shutdown(0, 1, TimeUnit.SECONDS);
    }
  }

  private void writeByRedisson() {
    Config config = new Config();
    config
        .useClusterServers()
        .setScanInterval(500)
        .setTimeout(2000)
        .addNodeAddress("redis://127.0.0.1:" + nodes.getLast().port());
    RedissonClient client = Redisson.create(config);
    try {
      for (int i = 0; !done; i++) {
        try {
          client.getBucket("redisson:" + i, StringCodec.INSTANCE).set("v");
          wrote("redisson");
        } catch (org.redisson.client.RedisException e) {
          pause();
        }
      }
    } finally {
      client.shutdown();
    }
  }

  private static void pause() {
    try {
      Thread.sleep(20);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
