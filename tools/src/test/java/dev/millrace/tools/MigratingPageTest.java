package dev.millrace.tools;

import static dev.millrace.tools.EveryType.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of docs/migrating.md against Redis 8.8, with this test's addresses and files. A
 * comment there is a part of its command's output.
 */
@Tag("server")
@Tag("long")
@Timeout(600)
class MigratingPageTest {
  @TempDir Path root;
  private final int port = ServerProcess.freePort();
  private final List<ServerProcess> servers = new ArrayList<>();
  private final AtomicBoolean isWriting = new AtomicBoolean();

  @AfterEach
  void stop() {
    isWriting.set(false);
    servers.forEach(ServerProcess::close);
  }

  @Test
  void aDefaultRedisShouldMoveAndReturnUnderWritesWithoutLosingOne() throws Exception {
    try (RealRedis redis = LaterPeers.REDIS_8.start()) {
      fill(redis);
      isWriting.set(true);
      CompletableFuture<Long> acknowledged =
          CompletableFuture.supplyAsync(() -> write(redis.port()));
      runSection("Check", redis);
      runSection("By replication", redis);
      isWriting.set(false);
      String count = acknowledged.get().toString();
      assertThat(redis.client().text("GET", "counter")).isEqualTo(count);
      run("./millrace compare 10.0.0.1:6379 10.0.0.2:6379 # equal", redis);
    }
  }

  @Test
  void aRedisWithoutConfigDebugAndPsyncShouldMoveAndReturnByFiles() throws Exception {
    String[] managed =
        Stream.of("CONFIG", "DEBUG", "PSYNC", "SYNC")
            .flatMap(name -> Stream.of("--rename-command", name, ""))
            .toArray(String[]::new);
    try (RealRedis redis = LaterPeers.REDIS_8.start(managed)) {
      fill(redis);
      send(redis, "SAVE");
      Files.copy(redis.directory().resolve("dump.rdb"), root.resolve("export.rdb"));
      Program.run(root, "gzip", root + "/export.rdb").outputOfSuccess();
      runSection("Check", redis);
      runSection("By an RDB file", redis);
      assertThat(redis.client().call("DBSIZE")).isEqualTo(8L);
    }
  }

  private static void fill(Peer redis) {
    EveryType.writeCore(redis);
    send(redis, "HPEXPIRE hash 9000000 FIELDS 1 f7");
  }

  /**
   * Writes to whichever server is the master, and returns the number of acknowledged increments.
   */
  private long write(int redisPort) {
    SplittableRandom random = new SplittableRandom(1);
    long acknowledged = 0;
    for (int at = redisPort; isWriting.get(); at = at == port ? redisPort : port) {
      try (RespClient client = RespClient.connect(at)) {
        while (isWriting.get() && client.call("INCR", "counter") instanceof Long) {
          acknowledged++;
          client.call("SET", "session:" + random.nextInt(3000), "" + acknowledged, "PX", "2000");
          client.call(random.nextBoolean() ? "SADD" : "SREM", "lock:" + random.nextInt(20), "held");
          client.call("HINCRBY", "user:" + random.nextInt(3000), "visits", "1");
        }
      }
    }
    return acknowledged;
  }

  private void runSection(String title, Peer redis) throws Exception {
    String section =
        Files.readString(Path.of("../docs/migrating.md"))
            .split("\n## " + title + "\n")[1]
            .split("\n## ")[0];
    for (Matcher block = Pattern.compile("(?s)```sh\n(.*?)```").matcher(section); block.find(); ) {
      for (String line : block.group(1).lines().toList()) {
        run(line, redis);
      }
    }
  }

  private void run(String line, Peer redis) throws Exception {
    String expected = line.replaceFirst("[^#]*(# )?", "");
    String[] words =
        line.replaceFirst(" +[#&].*", "")
            .replaceAll("-h \\S+", "$0 -p 6379")
            .replaceAll("10\\.0\\.0\\.1(\\D+)6379", "127.0.0.1$1" + redis.port())
            .replaceAll("10\\.0\\.0\\.2(\\D+)6379", "127.0.0.1$1" + port)
            .replaceAll("\\w+\\.(rdb|conf)", root + "/$0")
            .split(" ");
    assertThat(words).noneMatch(word -> word.contains("10.0.0."));
    if (line.startsWith("./millrace server")) {
      start(List.of(words).subList(2, words.length));
    } else if (line.startsWith("./millrace")) {
      CommandLineRun run = CommandLineRun.of(Stream.of(words).skip(1).toArray());
      assertThat(run.out()).as(run.err()).contains(expected);
      // Exit code 3: compare cannot judge the counter, and check cannot see everything without
      // CONFIG.
      boolean mayBeIncomplete = line.contains(isWriting.get() ? " compare " : " check 10.");
      assertThat(run.status()).as("%s: %s", line, run).isIn(0, mayBeIncomplete ? 3 : 0);
    } else if (line.contains(" INFO ")) {
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> Program.run(root, words).output().contains(expected));
    } else {
      assertThat(Program.run(root, words).outputOfSuccess()).as(line).contains(expected);
    }
  }

  private void start(List<String> arguments) throws Exception {
    Files.write(
        root.resolve("millrace.conf"), List.of("bind 127.0.0.1", "port " + port, "dir " + root));
    List<String> command = new ArrayList<>(dev.millrace.engine.testing.LiveServer.program());
    command.addAll(arguments);
    servers.add(
        new ServerProcess("server", port, new ProcessBuilder(command), root.resolve("server.log")));
    servers.getLast().awaitReady();
  }
}
