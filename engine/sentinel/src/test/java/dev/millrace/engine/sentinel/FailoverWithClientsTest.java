package dev.millrace.engine.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.Response;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Tests a failover while unmodified client libraries write. The master is Millrace, with one Redis
 * replica and one Millrace replica. Two Redis Sentinels and one Millrace Sentinel monitor them.
 */
@Timeout(240)
@Tag("server")
@Tag("long")
class FailoverWithClientsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final int WRITES = 100;

  @TempDir private Path directory;

  /** The keys whose replication was confirmed by WAIT. */
  private final Set<String> confirmed = ConcurrentHashMap.newKeySet();

  private final List<Thread> writers = new ArrayList<>();
  private LiveServer master;
  private RealRedis stock;
  private LiveServer ours;
  private List<SentinelProcess> sentinels = List.of();
  private volatile boolean done;

  @BeforeEach
  void startAll() {
    master = LiveServer.start();
    String port = Integer.toString(master.port());
    stock = RealRedis.start("--enable-debug-command", "yes", "--replicaof", "127.0.0.1", port);
    ours = LiveServer.start("--replicaof", "127.0.0.1", port);
    List<String> directives =
        List.of(
            "monitor main 127.0.0.1 " + port + " 2",
            "down-after-milliseconds main 2000",
            "failover-timeout main 20000");
    sentinels =
        List.of(
            SentinelProcess.stock(directives),
            SentinelProcess.ours(directives),
            SentinelProcess.stock(directives));
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(sentinels).allSatisfy(FailoverWithClientsTest::assertDiscoveryComplete));
  }

  private static void assertDiscoveryComplete(SentinelProcess sentinel) {
    Object master = sentinel.client().call("SENTINEL", "MASTER", "main");
    assertThat(master)
        .asInstanceOf(MAP)
        .containsEntry("num-slaves", bytes("2"))
        .containsEntry("num-other-sentinels", bytes("2"));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @AfterEach
  void stopAll() throws InterruptedException {
    done = true;
    for (Thread writer : writers) {
      writer.join();
    }
    sentinels.forEach(SentinelProcess::close);
    Stream.of(master, ours).forEach(LiveServer::close);
    stock.close();
  }

  @Test
  void clientsShouldResumeAfterAFailoverWithoutLosingReplicatedWrites() throws Exception {
    write("jedis", this::writeByJedis);
    write("lettuce", this::writeByLettuce);
    write("redis-py", this::writeByPython);
    awaitWrites();
    master.kill();
    awaitWrites();
    done = true;
    for (Thread writer : writers) {
      writer.join();
    }

    Peer promoted = stock.port() == masterPort() ? stock : ours;
    assertThat(masterPort()).isEqualTo(promoted.port());
    for (String key : confirmed) {
      assertThat(promoted.client().call("EXISTS", key)).as(key).isEqualTo(1L);
    }

    final String fullSyncs = promoted.infoField("stats", "sync_full");
    master.restart();
    await()
        .atMost(TIMEOUT)
        // Ignore connection errors: Sentinel disconnects a server's clients when demoting the
        // server.
        .ignoreExceptions()
        .untilAsserted(() -> {
          try (RespClient client = RespClient.connect(master.port())) {
            assertThat(RespClient.render(client.call("INFO", "replication")))
                .contains("master_link_status:up", "master_port:" + promoted.port());
            assertThat(RespClient.render(client.call("DEBUG", "DIGEST")))
                .isEqualTo(promoted.digest());
          }
        });
    assertThat(promoted.infoField("stats", "sync_full")).isEqualTo(fullSyncs);
  }

  private int masterPort() {
    Object address =
        sentinels.getFirst().client().call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main");
    return address instanceof List<?> parts && parts.getLast() instanceof byte[] port
        ? Integer.parseInt(new String(port, StandardCharsets.US_ASCII))
        : -1;
  }

  /** Waits until each client has made {@code WRITES} more writes that WAIT has confirmed. */
  private void awaitWrites() {
    Set<String> known = Set.copyOf(confirmed);
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          for (Thread writer : writers) {
            assertThat(
                    confirmed.stream()
                        .filter(key -> key.startsWith(writer.getName()) && !known.contains(key))
                        .count())
                .as(() -> writer.getName() + " writes; " + sentinels.get(1).lastLines())
                .isGreaterThan(WRITES);
          }
        });
  }

  private void write(String name, Runnable writer) {
    writers.add(Thread.ofPlatform().name(name).start(writer));
  }

  private void writeByJedis() {
    Set<HostAndPort> addresses =
        sentinels.stream()
            .map(each -> new HostAndPort("127.0.0.1", each.port()))
            .collect(Collectors.toSet());
    try (RedisSentinelClient client =
        RedisSentinelClient.builder().masterName("main").sentinels(addresses).build()) {
      for (int i = 0; !done; i++) {
        try (Pipeline pipeline = client.pipelined()) {
          pipeline.set("jedis:" + i, "v");
          Response<Long> replicas = pipeline.waitReplicas(1, 1000);
          pipeline.sync();
          if (replicas.get() >= 1) {
            confirmed.add("jedis:" + i);
          }
        } catch (JedisException e) {
          // The outcome of this write is unknown; continue with the next key.
          pause();
        }
      }
    }
  }

  private void writeByLettuce() {
    RedisURI.Builder uri = RedisURI.Builder.sentinel("127.0.0.1", sentinels.get(0).port(), "main");
    sentinels.stream().skip(1).forEach(each -> uri.withSentinel("127.0.0.1", each.port()));
    RedisClient client = RedisClient.create(uri.withTimeout(Duration.ofSeconds(2)).build());
    try {
      RedisCommands<String, String> commands = client.connect().sync();
      for (int i = 0; !done; i++) {
        try {
          commands.set("lettuce:" + i, "v");
          if (commands.waitForReplication(1, 1000) >= 1) {
            confirmed.add("lettuce:" + i);
          }
        } catch (RedisException e) {
          pause();
        }
      }
    } finally {
      client.shutdown(0, 1, TimeUnit.SECONDS);
    }
  }

  private void writeByPython() {
    try (InputStream script = getClass().getResourceAsStream("/sentinel_writer.py")) {
      Path file = directory.resolve("writer.py");
      Files.copy(script, file);
      List<String> command = new ArrayList<>(List.of("/usr/bin/python3", file.toString()));
      sentinels.forEach(each -> command.add(Integer.toString(each.port())));
      Process process =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      try (BufferedReader keys = process.inputReader(StandardCharsets.US_ASCII)) {
        for (String key = keys.readLine(); key != null && !done; key = keys.readLine()) {
          confirmed.add(key);
        }
      } finally {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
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
