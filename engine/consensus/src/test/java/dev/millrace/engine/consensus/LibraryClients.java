package dev.millrace.engine.consensus;

import dev.millrace.engine.testing.Program;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.masterreplica.MasterReplica;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisSentinelClient;

/** Runs commands continuously through stock client libraries with default settings. */
final class LibraryClients implements AutoCloseable {
  /** How a library finds the nodes. */
  enum Discovery {
    SENTINEL,
    CLUSTER
  }

  private final Path directory;
  private final Map<String, Long> lastSuccess = new ConcurrentHashMap<>();
  private final Map<String, Long> lastFailure = new ConcurrentHashMap<>();
  private final List<String> names = new ArrayList<>();
  private final List<Runnable> closers = new ArrayList<>();
  private volatile boolean isClosed;

  LibraryClients(Path directory) {
    this.directory = directory;
    String npm = Program.require("npm").toString();
    Program.run(
            directory,
            npm,
            "install",
            "--no-audit",
            "--no-fund",
            "--prefix",
            ".",
            "ioredis@6.2.0",
            "redis@6.4.0")
        .outputOfSuccess();
  }

  private static Path python() {
    String installed = System.getProperty("user.home") + "/.cache/millrace/redis-py-7.4.0/bin";
    return Path.of(System.getenv().getOrDefault("REDIS_PY", installed), "python");
  }

  /** Starts six writers, which use a voter as their Sentinel. */
  void write(int voterPort) throws IOException {
    names.addAll(List.of("redis-py", "ioredis", "node-redis"));
    run(python(), "writer.py", voterPort, Discovery.SENTINEL);
    run(Program.require("node"), "writers.js", voterPort, Discovery.SENTINEL);

    RedisClient lettuce =
        RedisClient.create(RedisURI.Builder.sentinel("127.0.0.1", voterPort, "main").build());
    RedisCommands<String, String> commands = lettuce.connect().sync();
    closers.add(() -> lettuce.shutdown(0, 1, TimeUnit.SECONDS));
    repeat("lettuce", () -> commands.set("lettuce", "v"));

    RedisSentinelClient jedis =
        RedisSentinelClient.builder()
            .masterName("main")
            .sentinels(Set.of(new HostAndPort("127.0.0.1", voterPort)))
            .build();
    closers.add(jedis::close);
    repeat("jedis", () -> jedis.set("jedis", "v"));

    RedissonClient redisson = redisson(voterPort);
    closers.add(() -> redisson.shutdown(0, 1, TimeUnit.SECONDS));
    repeat("redisson", () -> redisson.getBucket("redisson").set("v"));
  }

  /** Starts four readers that use followers, set up as the manual says. */
  void readOnFollowers(int port, Discovery discovery) throws IOException {
    names.addAll(List.of("redis-py", "ioredis"));
    run(python(), "reader.py", port, discovery);
    run(Program.require("node"), "reader.js", port, discovery);
    RedissonClient redisson;
    if (discovery == Discovery.CLUSTER) {
      RedisClusterClient lettuce = RedisClusterClient.create(RedisURI.create("127.0.0.1", port));
      closers.add(() -> lettuce.shutdown(0, 1, TimeUnit.SECONDS));
      var connection = lettuce.connect();
      connection.setReadFrom(ReadFrom.REPLICA_PREFERRED);
      repeat("lettuce", () -> connection.sync().get("k"));
      Config config = new Config().setCodec(StringCodec.INSTANCE);
      config.useClusterServers().addNodeAddress("redis://127.0.0.1:" + port);
      redisson = Redisson.create(config);
    } else {
      RedisClient lettuce = RedisClient.create();
      closers.add(() -> lettuce.shutdown(0, 1, TimeUnit.SECONDS));
      var connection =
          MasterReplica.connect(
              lettuce,
              io.lettuce.core.codec.StringCodec.UTF8,
              RedisURI.Builder.sentinel("127.0.0.1", port, "main").build());
      connection.setReadFrom(ReadFrom.REPLICA_PREFERRED);
      repeat("lettuce", () -> connection.sync().get("k"));
      redisson = redisson(port);
    }
    closers.add(() -> redisson.shutdown(0, 1, TimeUnit.SECONDS));
    repeat("redisson", () -> redisson.getBucket("k").get());
  }

  /** While this file exists, the readers keep their connections but send nothing. */
  Path idleMarker() {
    return directory.resolve("idle");
  }

  /**
   * Creates a Redisson client. Disables the Sentinel list check, which rejects setups with only one
   * Sentinel.
   */
  static RedissonClient redisson(int voterPort) {
    Config config = new Config().setCodec(StringCodec.INSTANCE);
    config
        .useSentinelServers()
        .setMasterName("main")
        .setCheckSentinelsList(false)
        .addSentinelAddress("redis://127.0.0.1:" + voterPort);
    return Redisson.create(config);
  }

  private void repeat(String name, Runnable command) {
    names.add(name);
    Thread.ofPlatform()
        .daemon()
        .name(name)
        .start(() -> {
          while (!isClosed) {
            try {
              if (!Files.exists(idleMarker())) {
                command.run();
                record(name);
              }
            } catch (RuntimeException failure) {
              record(name + " " + failure.getMessage());
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
          }
        });
  }

  private void run(Path interpreter, String script, int port, Discovery discovery)
      throws IOException {
    try (InputStream source =
        Objects.requireNonNull(getClass().getResourceAsStream("/clients/" + script))) {
      Files.copy(source, directory.resolve(script));
    }
    Process process =
        new ProcessBuilder(interpreter.toString(), script, Integer.toString(port), discovery.name())
            .directory(directory.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    closers.add(process::destroyForcibly);
    Thread.ofPlatform().daemon().start(() -> read(process));
  }

  /** Records an outcome: a library's name, followed by the error if there was one. */
  private void record(String outcome) {
    String name = outcome.split(" ", 2)[0];
    if (name.equals(outcome)) {
      lastSuccess.put(name, System.nanoTime());
    } else {
      lastFailure.put(name, System.nanoTime());
      System.err.println(outcome);
    }
  }

  private void read(Process process) {
    try (BufferedReader lines = process.inputReader(StandardCharsets.US_ASCII)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        record(line);
      }
    } catch (IOException e) {
      if (!isClosed) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Returns the names of the client libraries that have had no success since the given time.
   *
   * @param nanos a value of {@link System#nanoTime}
   */
  List<String> stuckSince(long nanos) {
    return names.stream()
        .filter(name -> lastSuccess.getOrDefault(name, nanos) - nanos <= 0)
        .toList();
  }

  List<String> failedSince(long nanos) {
    return names.stream()
        .filter(name -> lastFailure.getOrDefault(name, nanos) - nanos > 0)
        .toList();
  }

  @Override
  public void close() {
    isClosed = true;
    closers.forEach(Runnable::run);
  }
}
