package dev.millrace.tools.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.server.ServerTables;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.tools.CommandLineRun;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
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
              "--replicaof 127.0.0.1 " + redis.port())
          .doesNotContain("secret", "Not checked");
      assertThat(redis.info("commandstats").keySet())
          .filteredOn(name -> !before.contains(name))
          .allMatch(name ->
              name.matches("cmdstat_(ping|info|scan|type|config.get|acl.list|command.info)"));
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
  void aSampleShouldCoverEachDatabaseAndCountAsIncomplete() {
    try (RealRedis redis = RealRedis.start("--enable-debug-command", "yes")) {
      run(redis, "DEBUG POPULATE 5000", "SELECT 9", "SADD s a");

      CommandLineRun run = check(redis, "--keys", "300");

      assertThat(run.status()).isEqualTo(3);
      assertThat(run.out()).containsPattern("only 3\\d\\d of 5001 keys").contains("set (1)");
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
    try (RealRedis redis = peer.start()) {
      CommandLineRun run = check(redis);
      assertThat(run.status()).as("%s", run).isZero();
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
      assertThat(live.out()).contains("ARSET (1), VADD (1)", "array (1), vectorset (1)");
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
