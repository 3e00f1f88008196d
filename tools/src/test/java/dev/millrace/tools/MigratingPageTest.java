package dev.millrace.tools;

import static dev.millrace.tools.EveryType.send;
import static dev.millrace.tools.MigratingPage.Load.IDLE;
import static dev.millrace.tools.MigratingPage.Load.WRITES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Redis6;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of docs/migrating.md and its reference page against Redis 8.8 and 6.2. */
@Tag("server")
@Timeout(600)
class MigratingPageTest {
  private static final String PASSWORD = "secret";
  private static final List<String> LOGIN =
      List.of("requirepass " + PASSWORD, "masterauth " + PASSWORD);
  private static final List<String> CLUSTER_NODE =
      Stream.concat(LOGIN.stream(), Stream.of("cluster-enabled yes")).toList();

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
      MigratingPage page = page("", List.of(), redis.port(), port);
      page.runSection("Check", WRITES);
      page.runSection("By replication", WRITES);
      page.runSection("Back from a replica", WRITES);
      isWriting.set(false);
      String count = acknowledged.get().toString();
      assertThat(redis.client().text("GET", "counter")).isEqualTo(count);
      page.run("./millrace compare 10.0.0.1:6379 10.0.0.2:6379 # equal", IDLE);
    }
  }

  @Test
  @Tag("long")
  void aRetiredRedisShouldNotStayListedAsAbsent() throws Exception {
    int redis = startRedis(LaterPeers.REDIS_8.server(), LOGIN);
    MigratingPage page = page(PASSWORD, LOGIN, redis, port);
    Path file = page.directory().resolve("millrace.conf");
    Files.delete(file);
    page.runSection("Write the configuration", IDLE);
    Files.write(
        file, List.of("port " + port, "dir " + page.directory()), StandardOpenOption.APPEND);

    page.runSection("By replication", IDLE);
    page.runSection("Finish: forget the retired servers", IDLE);
  }

  @Test
  @Tag("long")
  void aRedisWithoutConfigDebugAndPsyncShouldMoveAndReturnByFiles() throws Exception {
    String[] managed =
        Stream.of("CONFIG", "DEBUG", "PSYNC", "SYNC")
            .flatMap(name -> Stream.of("--rename-command", name, ""))
            .toArray(String[]::new);
    try (RealRedis redis = LaterPeers.REDIS_8.start(managed)) {
      fill(redis);
      send(redis, "SAVE");
      MigratingPage page = page("", List.of(), redis.port(), port);
      Files.copy(redis.directory().resolve("dump.rdb"), page.directory().resolve("export.rdb"));
      Program.run(page.directory(), "gzip", "export.rdb").outputOfSuccess();
      page.runSection("Check", IDLE);
      page.runSection("By an RDB file", IDLE);
      assertThat(redis.client().call("DBSIZE")).isEqualTo(8L);
    }
  }

  @Test
  @Tag("long")
  void aMasterUnderSentinelsShouldMoveAndReturnUnderWritesWithoutLosingOne() throws Exception {
    Path program = LaterPeers.REDIS_8.server();
    int redis = startRedis(program, LOGIN);
    int spare = startRedis(program, LOGIN);
    call(spare, "REPLICAOF", "127.0.0.1", redis);
    List<Integer> sentinels = Stream.generate(ServerProcess::freePort).limit(3).toList();
    MigratingPage page = page(PASSWORD, LOGIN, redis, port, sentinels.getFirst());
    for (int sentinel : sentinels) {
      Path directory = sentinel == sentinels.getFirst() ? page.directory() : directoryOf(sentinel);
      startSentinel(program, directory.resolve("sentinel.conf"), sentinel, redis);
    }
    for (int sentinel : sentinels) {
      awaitReply("num-slaves, 1, num-other-sentinels, 2", sentinel, "SENTINEL", "MASTER", "main");
    }

    try (AcknowledgedWrites writes =
        new AcknowledgedWrites(PASSWORD, () -> announcedBy(sentinels.getLast()))) {
      page.runSection("Under Sentinel", WRITES);
      awaitFailover(sentinels, port, spare);
      writes.assertNoneIsLost();
      page.runSection("Back under Sentinel", WRITES);
      awaitFailover(sentinels, redis, spare);
      writes.assertNoneIsLost();
    }
  }

  @Test
  @Tag("long")
  void aClusterShouldMoveAndReturnUnderWritesWithoutLosingOne() throws Exception {
    List<Integer> masters = startCluster(LaterPeers.REDIS_8.server());
    List<MigratingPage> shards = new ArrayList<>();
    int other = masters.getLast();
    for (int master : masters) {
      shards.add(page(PASSWORD, CLUSTER_NODE, master, ServerProcess.freePort(), other));
      other = shards.getLast().ports().get(1);
    }

    try (AcknowledgedWrites writes = new AcknowledgedWrites(PASSWORD, masters::getFirst)) {
      for (String section : List.of("A cluster", "Back in a cluster")) {
        for (MigratingPage shard : shards) {
          shard.runSection(section, WRITES);
          writes.assertNoneIsLost();
        }
      }
    }
  }

  @Test
  @Tag("long")
  void redis6ShouldMoveUnderWritesAndKeepItsExpiriesOverRestarts() throws Exception {
    int redis = startRedis(Redis6.server(), LOGIN);
    MigratingPage page = page(PASSWORD, LOGIN, redis, port);
    List<String> keys = List.of("session", "lock", "requests");
    try (AcknowledgedWrites writes =
        new AcknowledgedWrites(
            PASSWORD, () -> call(redis, "ROLE").startsWith("[master") ? redis : port)) {
      List<List<String>> steps = MigratingPage.blocks("By replication");
      page.run(steps.get(0), WRITES);
      page.run(steps.get(1), WRITES);
      // After the full sync, so that the AOF gets these as commands.
      call(redis, "SETEX", "session", 3600, "x");
      call(redis, "SET", "lock", "x", "NX", "PX", 3_600_000);
      call(redis, "INCR", "requests");
      call(redis, "EXPIRE", "requests", 3600);
      page.run(steps.getLast(), WRITES);
      writes.assertNoneIsLost();
    }
    Map<String, Long> expiries = keys.stream().collect(Collectors.toMap(key -> key, this::expiry));
    String size = call(port, "DBSIZE");
    assertThat(servers.getLast().lastLines()).contains("Redis 6.2", "needs Redis 7.0 or later");
    // Longer than the tolerance, so that a TTL that starts again is noticed.
    Thread.sleep(3000);

    for (boolean rewrites : List.of(false, true)) {
      if (rewrites) {
        page.runSection("Redis 6.2", IDLE);
      }
      servers.getLast().process().destroy();
      assertThat(servers.getLast().awaitExit()).isTrue();
      page.run("./millrace server millrace.conf &", IDLE);
      awaitReply("\nloading:0", port, "INFO", "persistence");

      assertThat(call(port, "DBSIZE")).isEqualTo(size);
      expiries.forEach((key, at) -> assertThat(expiry(key)).as(key).isCloseTo(at, within(2000L)));
    }
  }

  private long expiry(String key) {
    long at = Long.parseLong(call(port, "PEXPIRETIME", key));
    assertThat(at).as(key).isPositive();
    return at;
  }

  /** Prepares the page for a Millrace at the second port, with these directives. */
  private MigratingPage page(String password, List<String> directives, Integer... ports)
      throws IOException {
    Path directory = directoryOf(ports[1]);
    configure(directory.resolve("millrace.conf"), ports[1], directives);
    return new MigratingPage(directory, password, List.of(ports), servers);
  }

  private Path directoryOf(int server) throws IOException {
    return Files.createDirectories(root.resolve(Integer.toString(server)));
  }

  private void configure(Path file, int server, List<String> directives) throws IOException {
    Stream<String> own =
        Stream.of("bind 127.0.0.1", "port " + server, "dir " + directoryOf(server));
    Files.write(file, Stream.concat(own, directives.stream()).toList());
  }

  private int startRedis(Path program, List<String> directives) throws Exception {
    int redis = ServerProcess.freePort();
    Path file = directoryOf(redis).resolve("redis.conf");
    configure(file, redis, directives);
    start(redis, program.toString(), file.toString(), "--repl-diskless-sync-delay", "0");
    return redis;
  }

  private void startSentinel(Path program, Path file, int sentinel, int master) throws Exception {
    configure(
        file,
        sentinel,
        List.of(
            "requirepass " + PASSWORD,
            "sentinel monitor main 127.0.0.1 " + master + " 2",
            "sentinel auth-pass main " + PASSWORD));
    start(sentinel, program.toString(), file.toString(), "--sentinel");
  }

  private List<Integer> startCluster(Path program) throws Exception {
    List<Integer> masters = new ArrayList<>();
    List<String> create =
        new ArrayList<>(
            List.of("redis-cli", "-a", PASSWORD, "--cluster-yes", "--cluster", "create"));
    for (int i = 0; i < 3; i++) {
      masters.add(startRedis(program, CLUSTER_NODE));
      create.add("127.0.0.1:" + masters.getLast());
    }
    Program.run(root, create.toArray(String[]::new)).outputOfSuccess();
    masters.forEach(master -> awaitReply("cluster_state:ok", master, "CLUSTER", "INFO"));
    return masters;
  }

  private void start(int server, String... command) throws Exception {
    Path log = directoryOf(server).resolve("redis.log");
    servers.add(new ServerProcess("redis", server, new ProcessBuilder(command), log));
    servers.getLast().awaitReady();
  }

  private static int announcedBy(int sentinel) {
    String address = call(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main");
    return Integer.parseInt(address.replaceAll(".* |]", ""));
  }

  /** Waits until all Sentinels have switched to this master, and the other replica follows it. */
  private static void awaitFailover(List<Integer> sentinels, int master, int replica) {
    for (int sentinel : sentinels) {
      awaitReply("port, " + master + ",", sentinel, "SENTINEL", "MASTER", "main");
    }
    awaitReply(master + ", connected", replica, "ROLE");
  }

  private static void awaitReply(String part, int server, Object... arguments) {
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertThat(call(server, arguments)).contains(part));
  }

  private static String call(int server, Object... arguments) {
    try (RespClient client = RespClient.connect(server)) {
      client.text("AUTH", PASSWORD);
      return client.text(arguments);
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
}
