package dev.millrace.engine.consensus;

import dev.millrace.engine.testing.Program;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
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

/**
 * Writes continuously through six client libraries with default settings. Each library finds the
 * leader by using a voter as its Sentinel.
 */
final class LibraryWriters implements AutoCloseable {
  static final List<String> NAMES =
      List.of("lettuce", "jedis", "redisson", "ioredis", "node-redis", "redis-py");

  private final Path directory;
  private final Map<String, Long> lastSuccess = new ConcurrentHashMap<>();
  private final List<Runnable> closers = new ArrayList<>();
  private volatile boolean isClosed;

  LibraryWriters(Path directory, int voterPort) throws IOException {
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
            "ioredis@5.8.2",
            "redis@6.4.0")
        .outputOfSuccess();
    String installed = System.getProperty("user.home") + "/.cache/millrace/redis-py-7.4.0/bin";
    run(
        Path.of(System.getenv().getOrDefault("REDIS_PY", installed), "python"),
        "writer.py",
        voterPort);
    run(Program.require("node"), "writers.js", voterPort);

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

  private void repeat(String name, Runnable write) {
    Thread.ofPlatform()
        .daemon()
        .name(name)
        .start(() -> {
          while (!isClosed) {
            try {
              write.run();
              lastSuccess.put(name, System.nanoTime());
            } catch (RuntimeException failure) {
              System.err.println(name + " " + failure.getMessage());
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
          }
        });
  }

  private void run(Path interpreter, String script, int voterPort) throws IOException {
    try (InputStream source =
        Objects.requireNonNull(getClass().getResourceAsStream("/clients/" + script))) {
      Files.copy(source, directory.resolve(script));
    }
    Process process =
        new ProcessBuilder(interpreter.toString(), script, Integer.toString(voterPort))
            .directory(directory.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    closers.add(process::destroyForcibly);
    Thread.ofPlatform().daemon().start(() -> read(process));
  }

  private void read(Process process) {
    try (BufferedReader names = process.inputReader(StandardCharsets.US_ASCII)) {
      for (String name = names.readLine(); name != null; name = names.readLine()) {
        lastSuccess.put(name, System.nanoTime());
      }
    } catch (IOException e) {
      if (!isClosed) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Returns the names of the client libraries that have not written successfully since the given
   * time.
   *
   * @param nanos a value of {@link System#nanoTime}
   */
  List<String> stuckSince(long nanos) {
    return NAMES.stream()
        .filter(name -> lastSuccess.getOrDefault(name, nanos) - nanos <= 0)
        .toList();
  }

  @Override
  public void close() {
    isClosed = true;
    closers.forEach(Runnable::run);
  }
}
