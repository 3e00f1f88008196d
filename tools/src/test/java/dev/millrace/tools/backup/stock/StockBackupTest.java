package dev.millrace.tools.backup.stock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.EveryType;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.ManualPages;
import dev.millrace.tools.backup.RunningBackup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A backup does a stock master no harm, and the master's own program loads what it restores. Runs
 * the commands of docs/reference/backup-of-redis.md, with the documented ACL.
 */
@Timeout(300)
@Tag("server")
class StockBackupTest {
  private static final List<String> DIRECTIVES =
      List.of("--enable-debug-command", "yes", "--repl-ping-replica-period", "3600");
  private static final int[] DATABASES = {0, 3, 19};
  private static final int FIELD_MILLIS = 1500;
  private static final String CORE_WRITES =
      "INCR counter;APPEND text #;RPUSH list #;SADD set #;ZADD zset # z#;HSET hash f# #;"
          + "XADD stream * f #;PFADD hll #;GEOADD places 1 2 p#;SETBIT bits # 1;SET k# # EX 9000";
  private static final String FIELD_WRITES = ";HSETEX expiring-hash EX 9000 FIELDS 1 f# #";
  private static final String REDIS_8_WRITES = ";VADD vectors VALUES 2 1 # e#;ARSET array # v#";

  @TempDir Path root;
  private @Nullable LaterPeers later;
  private final SplittableRandom random = new SplittableRandom(7);
  private String writes = CORE_WRITES;

  /** A second during which the master had this digest. */
  private record Snapshot(long second, String digest) {}

  @Test
  void redis7ShouldBeUnharmedAndGetItsDataBack() throws Exception {
    backUpAndRestore("Redis 7.0");
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void laterServersShouldBeUnharmedAndGetTheirDataBack(LaterPeers program) throws Exception {
    boolean isRedis = program == LaterPeers.REDIS_8;
    later = program;
    writes = CORE_WRITES + FIELD_WRITES + (isRedis ? REDIS_8_WRITES : "");
    backUpAndRestore(isRedis ? "Redis 8.8" : "Valkey 9.1");
  }

  @Test
  void theBackupShouldKeepUpWhileTheMasterDelaysANewBase() throws Exception {
    try (RealRedis master = startSource();
        RunningBackup backup = new RunningBackup(master.port(), backup(), "--base-every", "2s")) {
      backup.awaitCaughtUp();
      master.client().text("CONFIG", "SET", "repl-diskless-sync-delay", "3600");
      await(() -> {
        master.client().call("INCR", "counter");
        return master.client().text("INFO", "replication").contains("wait_bgsave");
      });

      master.client().call("INCR", "counter");
      assertThat(master.client().text("WAIT", "1", "15000")).isEqualTo("1");
      await(() -> newest().end() == master.offset());

      long before = newest().bases().getLast().offset();
      try (Writer _ = new Writer(master)) {
        master.client().text("CONFIG", "SET", "repl-diskless-sync-delay", "0");
        await(() -> newest().bases().getLast().offset() > before);
      }
      assertThat(Timeline.of(backup()).branches()).hasSize(1);
    }
  }

  @Test
  void theBackupSaysThatAStockMasterCountsIt() throws Exception {
    try (RealRedis master = startSource()) {
      CommandLineRun run =
          CommandLineRun.of("backup", "127.0.0.1:" + master.port(), backup(), "--once");

      assertThat(run.out() + run.err()).containsOnlyOnce("counts this backup as a replica in WAIT");
    }
  }

  private void backUpAndRestore(String version) throws Exception {
    List<String> commands =
        ManualPages.page("reference/backup-of-redis")
            .lines()
            .filter(line -> line.matches("(\\./millrace|redis-server) .*"))
            .toList();
    Map<String, String> names = new HashMap<>(Map.of("/backup", backup().toString()));
    List<Snapshot> snapshots = new ArrayList<>();
    try (RealRedis master = startSource();
        RealRedis replica = startSource()) {
      fill(master);
      try (RunningBackup backup = attach(master, List.of("--base-every", "2s"));
          Writer _ = new Writer(master)) {
        backup.awaitCaughtUp();
        await(() -> newest().bases().size() > 1);
      }
      // No base follows, so each restore has to replay all writes from here on.
      List<String> options = ManualPages.words(commands.getFirst(), names);
      try (RunningBackup backup = attach(master, options.subList(3, options.size()))) {
        backup.awaitCaughtUp();
        replica.follow(master.port());
        await(() -> replica.infoField("replication", "master_link_status").equals("up"));
        persistFieldsJustInTime(master);
        snapshots.add(writeAndPause(master, backup));
        failOver(master, replica);
        await(() -> replica.client().text("INFO", "replication").contains("port=0,state=online"));
        snapshots.add(writeAndPause(replica, backup));
        succeed(commands.get(1), names);

        replica.client().call("FLUSHALL");
        replica.stop();
        assertThat(replica.log()).contains("replicas are in sync").doesNotContain("Lagging");
      }
    }
    assertThat(Timeline.of(backup()).branches()).hasSize(1);
    for (Snapshot snapshot : snapshots) {
      Path restored = root.resolve("restored-" + snapshot.second);
      names.put("/restored", restored.toString());
      names.put("2026-01-31 18:31:00", Moment.of(snapshot.second * 1000));
      CommandLineRun run = succeed(commands.get(2), names);
      String options = String.join(" ", ManualPages.words(commands.get(3), names));
      String program = later == LaterPeers.VALKEY_9 ? "valkey-server " : "redis-server ";
      assertThat(run.out()).contains(version + " or later", program + options + " --databases 20");
      try (RealRedis loaded = start(restored, ManualPages.words(run.lines().getLast(), Map.of()))) {
        assertThat(loaded.digest()).isEqualTo(snapshot.digest);
        assertThat(loaded.client().text("FCALL", "one", "0")).isEqualTo("1");
        assertThat(loaded.log()).doesNotContain("CRITICAL");
      }
    }
  }

  private RealRedis start(@Nullable Path directory, List<String> more) {
    String[] all = Stream.concat(DIRECTIVES.stream(), more.stream()).toArray(String[]::new);
    if (later == null) {
      return directory == null ? RealRedis.start(all) : RealRedis.startIn(directory, all);
    }
    return directory == null ? later.start(all) : later.startIn(directory, all);
  }

  private RealRedis startSource() throws IOException {
    String rules =
        Pattern.compile("A backup needs `([^`]*)`")
            .matcher(ManualPages.page("reference/backup"))
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    RealRedis server = start(null, List.of("--databases", "20"));
    EveryType.send(server, "ACL SETUSER backup on >secret " + rules);
    return server;
  }

  private RunningBackup attach(Peer master, List<String> options) {
    Stream<String> login = Stream.of("--user", "backup", "--password", "secret");
    return new RunningBackup(
        master.port(), backup(), Stream.concat(login, options.stream()).toArray());
  }

  private void fill(Peer master) {
    for (int database : DATABASES) {
      EveryType.send(master, "SELECT " + database);
      EveryType.writeCore(master);
      EveryType.repeat(master, 10, writes);
    }
    String library = "#!lua name=library\nredis.register_function('one', function() return 1 end)";
    master.client().text("FUNCTION", "LOAD", library);
  }

  /** These fields would have expired by the time of any restore. */
  private void persistFieldsJustInTime(Peer master) {
    if (later != null) {
      EveryType.send(
          master,
          ("HSET late a 1 b 2;HPEXPIRE late %1$d FIELDS 1 a;HPERSIST late FIELDS 3 a b missing;"
                  + "HSETEX alone PX %1$d FIELDS 1 a 1;HGETEX alone PERSIST FIELDS 1 a;"
                  + "HSETEX renewed PX %1$d FIELDS 1 a 1;HSETEX renewed FXX EX 9000 FIELDS 1 a 2")
              .formatted(FIELD_MILLIS));
    }
  }

  private Snapshot writeAndPause(RealRedis master, RunningBackup backup) {
    try (Writer _ = new Writer(master)) {
      backup.awaitCaughtUp();
    }
    EveryType.send(master, "INCR counter");
    assertThat(master.client().text("WAIT", "2", "15000")).isEqualTo("2");
    Snapshot snapshot = new Snapshot(System.currentTimeMillis() / 1000, master.digest());
    await(() -> System.currentTimeMillis() / 1000 > snapshot.second);
    backup.awaitCaughtUp();
    return snapshot;
  }

  /** The backup is the master's first replica, and is as far as the other one. */
  private void failOver(RealRedis master, RealRedis replica) {
    await(() ->
        master.infoField("replication", "slave1").contains("offset=" + master.offset() + ","));
    assertThat(master.infoField("replication", "slave0")).contains("port=0,");
    master.client().text("FAILOVER", "TIMEOUT", "30000");
    await(() -> master.infoField("replication", "master_failover_state").equals("no-failover"));
    assertThat(replica.infoField("replication", "role")).isEqualTo("master");
  }

  private Path backup() {
    return root.resolve("backup");
  }

  private Branch newest() throws IOException {
    return Timeline.of(backup()).newest();
  }

  private static CommandLineRun succeed(String command, Map<String, String> names) {
    CommandLineRun run = CommandLineRun.of(ManualPages.words(command, names).toArray());
    assertThat(run.status()).as("%s: %s%s", command, run.out(), run.err()).isZero();
    return run;
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofSeconds(40)).pollInSameThread().until(condition);
  }

  /** Writes values of every type into all databases, until it is closed. */
  private final class Writer implements AutoCloseable {
    private final RespClient client;
    private final Thread thread;
    private final List<String> errors = new ArrayList<>();
    private volatile boolean isClosed;

    Writer(Peer master) {
      client = RespClient.connect(master.port());
      thread = Thread.ofPlatform().start(this::write);
    }

    private void write() {
      String[] commands = writes.split(";", -1);
      while (!isClosed) {
        send("SELECT " + DATABASES[random.nextInt(DATABASES.length)]);
        send(commands[random.nextInt(commands.length)].replace("#", "" + random.nextInt(500)));
        LockSupport.parkNanos(1_000_000);
      }
    }

    private void send(String command) {
      String reply = client.wire((Object[]) command.split(" ", -1));
      if (reply.startsWith("-")) {
        errors.add(command + ": " + reply);
      }
    }

    @Override
    public void close() {
      isClosed = true;
      await(() -> !thread.isAlive());
      client.close();
      assertThat(errors).isEmpty();
    }
  }
}
