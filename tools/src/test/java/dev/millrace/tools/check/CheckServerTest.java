package dev.millrace.tools.check;

import static dev.millrace.tools.EveryType.address;
import static dev.millrace.tools.EveryType.repeat;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.server.ServerTables;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ProcessPeer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.tools.AsRedis6;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.RedisCluster;
import dev.millrace.tools.resp.InfoText;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests {@code millrace check} on stock servers and their RDB files. */
@Tag("server")
class CheckServerTest {
  @TempDir Path directory;

  private static CommandLineRun check(RealRedis redis, String... options) {
    return CommandLineRun.of(
        Stream.concat(
                Stream.of("check", "127.0.0.1:" + redis.port(), "--measure", "1s"),
                Stream.of(options))
            .toArray());
  }

  private static void run(RealRedis redis, String... commands) {
    for (String command : commands) {
      redis.client().text((Object[]) command.split(" "));
    }
  }

  @Test
  void anOrdinaryServerShouldPassOnOneScreenAndGetOnlyHarmlessCommands() {
    try (RealRedis redis = RealRedis.start("--maxmemory", "1gb", "--masterauth", "secret")) {
      run(
          redis,
          "SET \u00ff v",
          "SELECT 3",
          "HSET h a b",
          "EVAL return 0",
          "ACL SETUSER app on >secret +get");
      Set<String> before = redis.info("commandstats").keySet();

      CommandLineRun run = check(redis, "--outage", "90m");

      assertThat(run.status()).as("%s", run).isZero();
      assertThat(run.lines()).hasSizeLessThan(25);
      assertThat(run.out())
          .contains(
              "hash (1), string (1)",
              "EVAL keeps",
              "1 cached",
              "ACL LIST: app",
              "maxmemory",
              "estimated",
              "1h30m",
              "leave out appendonly no",
              "--replicaof 127.0.0.1 " + redis.port())
          .doesNotContain("secret", "Not checked", "appendonly,");
      assertThat(redis.info("commandstats").keySet())
          .filteredOn(name -> !before.contains(name))
          .allMatch(name ->
              name.matches("cmdstat_(ping|info|scan|type|config.get|acl.list|command.info)"));
    }
  }

  @Test
  void aMillraceShouldBeSizedByABurstThatPrecededTheCheck() {
    try (ProcessPeer server = LiveServer.startLean("--appendonly", "yes")) {
      server.client().text("SET", "key", "v".repeat(1 << 20));

      CommandLineRun run =
          CommandLineRun.of("check", "127.0.0.1:" + server.port(), "--measure", "1s", "--json");

      assertThat(run.out())
          .contains("\"write_bytes_per_second\":0,", "in 1h, if the writes of the last")
          .containsPattern("\"outage_write_bytes\":\\d{7,}");
    }
  }

  @Test
  void aMillraceShouldBeNamedAndGetNoStepsOfAMigration() {
    try (InProcessServer server = InProcessServer.start()) {
      assertThat(CommandLineRun.of("check", address(server), "--measure", "1s").out())
          .contains(address(server) + ": Millrace ", "Result: ")
          .doesNotContain("Steps:", "Next");
    }
  }

  @Test
  void everyChangedDirectiveShouldBeListedAndNoDefault() {
    List<String> names =
        List.of(
            "acllog-max-len",
            "active-defrag-max-scan-fields",
            "hz",
            "lfu-decay-time",
            "lfu-log-factor",
            "maxmemory-samples",
            "repl-timeout",
            "slowlog-max-len",
            "tcp-keepalive",
            "timeout");
    try (RealRedis redis = RealRedis.start("--save", "3600 1 300 100 60 10000")) {
      names.forEach(name -> run(redis, "CONFIG SET " + name + " 55"));

      assertThat(sentences(check(redis)))
          .contains("millrace.conf: " + String.join(", ", names) + " Supported");
    }
  }

  @Test
  void whatAManagedServiceHidesShouldBeNotChecked() {
    try (RealRedis redis =
        RealRedis.start("--rename-command", "CONFIG", "", "--rename-command", "PSYNC", "")) {
      run(
          redis,
          "SET k v",
          "ACL SETUSER app on >word +@all -acl -type ~*",
          "ACL SETUSER blind on >word");

      CommandLineRun run = check(redis, "--user", "app", "--password", "word");
      CommandLineRun blind = check(redis, "--user", "blind", "--password", "word", "--json");

      assertThat(run.status()).as("%s", run).isEqualTo(3);
      assertThat(run.out())
          .containsSubsequence(
              "Not checked",
              "TYPE failed",
              "CONFIG GET * failed",
              "ACL LIST failed",
              "Next: millrace restore");
      assertThat(blind.out())
          .contains("\"verdict\":\"incomplete\"", "\"supported\":[]", "\"figures\":{}");
    }
  }

  @Test
  void aSampleShouldCoverEachDatabaseAndBeNoGapWhereAllTypesAreSupported() {
    try (RealRedis redis = RealRedis.start("--enable-debug-command", "yes")) {
      run(redis, "DEBUG POPULATE 5000", "SELECT 9", "SADD s a");

      CommandLineRun run = check(redis, "--keys", "300");

      assertThat(run.status()).isZero();
      assertThat(run.out()).containsPattern("3\\d\\d of 5001 keys were read").contains("set (1)");
    }
  }

  @Test
  void aSampleOfALaterVersionShouldNameTheOptionThatReadsAllKeys() {
    try (InProcessServer later = InProcessServer.start("--redis-version", "8.8")) {
      repeat(later, 2000, "SET key:# 1");
      String[] check = {"check", address(later), "--measure=1s", "--keys=300"};

      CommandLineRun sample = CommandLineRun.of((Object[]) check);
      check[3] = "--keys=3000";

      assertThat(sample.status()).isEqualTo(3);
      assertThat(sentences(sample)).contains("--keys 3000 reads them all, in about 1s");
      assertThat(CommandLineRun.of((Object[]) check).status()).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "redis_version:7.4.2,, true",
    "redis_version:7.4.2, bf ReJSON timeseries, false",
    "redis_version:7.4.2, bf graph, true",
    "redis_version:8.0.0, bf, true",
    "redis_version:10.0.0, bf, true",
    "valkey_version:9.1.0, lua json, false",
    "valkey_version:9.1.0, lua bf, true",
    "valkey_version:10.0.0, lua, true"
  })
  void onlyAKnownVersionWithKnownModulesShouldRuleOutOtherTypes(
      String version, @Nullable String modules, boolean mayFind) throws IOException {
    try (ServerTables millrace = new ServerTables()) {
      assertThat(
              TypeScan.mayFindUnsupported(
                  new InfoText(version),
                  modules == null ? null : List.of(modules.split(" ")),
                  millrace))
          .isEqualTo(mayFind);
    }
  }

  /** The report without its line breaks. */
  private static String sentences(CommandLineRun run) {
    return run.out().replaceAll("\\s+", " ");
  }

  @Test
  void everyMasterOfAClusterShouldBeCheckedFromAnyNode() {
    try (RedisCluster cluster = new RedisCluster()) {
      cluster.form();
      run(cluster.first, "SET {b} 1");
      run(cluster.second, "SADD {a} 1", "SADD {a}2 1");

      CommandLineRun run = check(cluster.replica);
      assertThat(run.status()).as("%s", run).isZero();
      assertThat(sentences(run))
          .contains(
              "types " + address(cluster.first) + ": keys: string (1)",
              "types " + address(cluster.second) + ": keys: set (2)",
              "memory " + address(cluster.first),
              "memory " + address(cluster.second),
              "Steps: \"A cluster\"")
          .containsOnlyOnce("leave out appendonly no");
      assertThat(check(cluster.second, "--json").out())
          .containsSubsequence(
              "\"figures\":{\"keys\":2,", "\"nodes\"", "\"keys\":2,", "\"keys\":1,");

      cluster.second.kill();
      CommandLineRun partial = check(cluster.first);
      assertThat(partial.status()).isEqualTo(3);
      assertThat(partial.out())
          .containsSubsequence(
              "Not checked", "the master " + address(cluster.second), "string (1)");

      run(cluster.first, "ACL SETUSER default -cluster|slots");
      assertThat(check(cluster.first).out()).contains("Not checked", "CLUSTER SLOTS failed");
    }
  }

  @Test
  void aMasterThatSentinelsWatchShouldGetTheirSteps() {
    try (RealRedis redis = RealRedis.start()) {
      RespClient admin = redis.client();
      RespClient subscriber = redis.connect();
      subscriber.call("SUBSCRIBE", "news");
      assertThat(check(redis).out()).contains("Steps: \"By replication\"");

      subscriber.call("SUBSCRIBE", "__sentinel__:hello");
      assertThat(sentences(check(redis)))
          .contains("Steps: \"Under Sentinel\"", "'replica-priority 0' into millrace.conf")
          .doesNotContain("--replicaof", "+failover");

      run(
          redis,
          "ACL SETUSER old on +slaveof",
          "ACL SETUSER new on +@admin",
          "ACL SETUSER app on +get");
      assertThat(sentences(check(redis)))
          .contains("+failover, which these users lack: old Replication");

      admin.call("ACL", "SETUSER", "default", "-pubsub");
      assertThat(check(redis).out()).contains("If Sentinels watch this server");
    }
  }

  @Test
  void aRedisBefore7ShouldBeWarnedOfTheWayBackAndOfItsUsersChannels() throws IOException {
    try (RealRedis redis = RealRedis.start("--acl-pubsub-default", "allchannels");
        AsRedis6 old = new AsRedis6(redis)) {
      run(redis, "ACL SETUSER app on +@all", "ACL SETUSER news on resetchannels &news");

      CommandLineRun run = CommandLineRun.of("check", old.address(), "--measure=1s");

      assertThat(run.status()).as("%s", run).isZero();
      assertThat(sentences(run))
          .contains(
              "going back needs Redis 7.0 or later",
              "could be promoted empty",
              "BGREWRITEAOF",
              "give &* to: app Replication",
              "Steps: \"By replication\" and \"Redis 6.2\"");
      assertThat(sentences(check(redis))).doesNotContain("going back", "Pub/Sub", "Redis 6.2");
    }
  }

  @Test
  void aMeasurementShouldOutlastTheTimeoutOfTheServer() {
    try (RealRedis redis = RealRedis.start("--timeout", "1")) {
      CommandLineRun run = CommandLineRun.of("check", address(redis), "--measure=3s");
      assertThat(run.status()).as("%s", run).isZero();
    }
  }

  @Test
  void aSearchIndexAndAnUnknownModuleShouldBeObstacles() throws IOException {
    Report report = new Report("server");
    try (ServerTables millrace = new ServerTables()) {
      ServerCheck.checkModules(
          """
          module:name=bf,ver=80800
          module:name=search,ver=80800
          module:name=redis-cell,ver=1
          search_number_of_indexes:2
          """,
          millrace,
          report);
    }
    assertThat(report.json())
        .containsSubsequence(
            "unsupported", "redis-cell", "indexes (2)", "different", "search", "supported", "bf");
  }

  @Test
  void aGzippedDumpShouldBeLoadedKeyByKey() throws IOException {
    try (RealRedis redis = RealRedis.startIn(directory, "--databases", "32")) {
      redis
          .client()
          .text("FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('f', function() end)");
      run(redis, "SETRANGE large 3145727 x", "SELECT 20", "XADD s * a b", "SAVE");
    }
    Path export = directory.resolve("export");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(export))) {
      Files.copy(directory.resolve("dump.rdb"), out);
    }

    CommandLineRun run = CommandLineRun.of("check", export);

    assertThat(run.status()).as("%s", run).isZero();
    assertThat(run.out())
        .contains("stream (1), string (1)", "libraries: 1", "databases 21")
        .containsPattern("3\\.\\d MB");
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aLaterServerWithItsDefaultsShouldPass(LaterPeers peer) {
    try (RealRedis redis = peer.start("--save", "3600 1 300 100 60 10000")) {
      CommandLineRun run = check(redis);

      assertThat(run.status()).as("%s", run).isZero();
      assertThat(sentences(run))
          .doesNotContain("put yours", "unknown", "treated as", "has a value");
    }
  }

  @Test
  @Tag("long")
  void theTypesAndCommandsThatMillraceLacksShouldBeNamed() {
    try (RealRedis redis = LaterPeers.REDIS_8.startIn(directory)) {
      run(redis, "VADD faces VALUES 2 1 1 a", "ARSET readings 0 a", "SET k v", "SAVE");

      CommandLineRun live = check(redis);
      CommandLineRun dump = CommandLineRun.of("check", directory.resolve("dump.rdb"));

      assertThat(List.of(live.status(), dump.status())).containsOnly(4);
      assertThat(sentences(live))
          .contains(
              "ARSET (1), VADD (1)", "array (1, such as readings)", "vectorset (1, such as faces)");
      assertThat(dump.out()).contains("faces", "readings", "string (1)");
    }
  }

  @Test
  @Tag("long")
  void theRulesAndDirectivesOfValkeyThatMillraceRefusesShouldBeNamed() {
    try (RealRedis valkey = LaterPeers.VALKEY_9.start("--import-mode", "yes")) {
      run(valkey, "ACL SETUSER tenant db=1");
      assertThat(check(valkey).out())
          .containsSubsequence("Millrace lacks", "import-mode", "tenant", "Different");
    }
  }
}
