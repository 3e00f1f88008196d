package dev.millrace.tools.check;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.acl.Passwords;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.resp.InfoText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code millrace check --write}. */
@Tag("server")
class WriteConfigTest {
  @TempDir Path directory;

  private Path target() {
    return directory.resolve("millrace.conf");
  }

  private CommandLineRun convert(String content) throws IOException {
    Path source = Files.writeString(directory.resolve("redis.conf"), content, ISO_8859_1);
    return CommandLineRun.of("check", source, "--write", target());
  }

  private CommandLineRun convert(RealRedis redis, String... options) {
    List<Object> words = new ArrayList<>(List.of(options));
    words.addAll(
        0, List.of("check", "127.0.0.1:" + redis.port(), "--measure=1s", "--write", target()));
    return CommandLineRun.of(words.toArray());
  }

  /** Converts this reply to CONFIG GET, without a server. */
  private Report convertValues(String... namesAndValues) throws IOException {
    return convert(running("", List.of(), namesAndValues));
  }

  private static RunningConfig running(String info, List<String> users, String... namesAndValues) {
    return new RunningConfig(List.of(namesAndValues), new InfoText(info), users, false);
  }

  private Report convert(RunningConfig source) throws IOException {
    Report report = new Report("source");
    report.next("server", "millrace.conf");
    source.draft("source", Duration.ofHours(1), report).write(target(), report);
    return report;
  }

  private String written() throws IOException {
    return Files.readString(target(), ISO_8859_1);
  }

  private List<String> directives() throws IOException {
    return written().lines().filter(line -> !line.isBlank() && !line.startsWith("#")).toList();
  }

  private Config loaded() throws IOException {
    Config config = ConfigCheck.newConfig(Mode.STANDALONE);
    assertThat(ConfigCheck.load(config, written())).isEmpty();
    return config;
  }

  private ServerProcess startOnWrittenFile() throws Exception {
    int port = ServerProcess.freePort();
    List<String> command = new ArrayList<>(LiveServer.program());
    command.addAll(List.of(target().toString(), "--port", "" + port, "--dir", "" + directory));
    ServerProcess server =
        new ServerProcess("millrace", port, new ProcessBuilder(command), directory.resolve("log"));
    server.awaitReady();
    return server;
  }

  @Test
  void aServerStartsWithAConvertedFileInWhichEachChangeHasItsComment() throws Exception {
    List<String> gone =
        List.of(
            "appendonly no",
            "repl-backlog-size 4gb",
            "client-output-buffer-limit replica 8gb 4gb 300",
            "daemonize yes",
            "locale-collate \"\"",
            "loadmodule /opt/rejson.so",
            "rdbcompression lz4");
    String kept =
        "# Mine, \u00c3\u00a4.\r\nbind 127.0.0.1\r\n\r\nrequirepass 'se cret'\r\nmaxmemory 1gb\r\n";

    CommandLineRun run = convert(kept + String.join("\n", gone));

    assertThat(run.status()).as("%s", run).isZero();
    assertThat(run.out())
        .contains("Next: millrace server " + target())
        .doesNotContain("se cret", "leave out");
    assertThat(written()).contains(kept.replace("\r", ""));
    for (String line : gone) {
      assertThat(written())
          .containsPattern("\n# millrace check, \\w+: .*\n(# .*\n){0,2}# \\Q" + line + "\\E\n");
    }
    assertThat(directives())
        .endsWith("maxmemory 1gb", "rdbcompression yes", "aof-retention-size 5gb");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(target())))
        .isEqualTo("rw-------");
    try (ServerProcess server = startOnWrittenFile();
        RespClient client = RespClient.connect(server.port())) {
      assertThat(client.text("AUTH", "se cret")).isEqualTo("OK");
      assertThat(client.text("CONFIG", "GET", "appendonly", "repl-backlog-size"))
          .contains("appendonly, yes", "repl-backlog-size, 1048576");
    }
  }

  @Test
  void aServerWithTheFileOfARunningOneHasItsUsersAndReplicatesFromIt() throws Exception {
    String password = "a \"b\" \\ '#\n\u00ff";
    try (RealRedis redis =
        RealRedis.start(
            "--repl-backlog-size",
            "4gb",
            "--maxmemory",
            "1gb",
            "--repl-diskless-sync-delay",
            "0")) {
      redis.client().text("SET", "it's", "here");
      redis.client().text("ACL", "SETUSER", "app", "on", ">word", "~it's", "+get", "(+set ~\"x)");
      redis.client().text("ACL", "SETUSER", "checker", "on", ">word", "~*", "+@all");
      redis.client().text("CONFIG", "SET", "requirepass", password);

      CommandLineRun run = convert(redis, "--user=checker", "--password=word", "--outage=2h");

      assertThat(run.status()).as("%s", run).isZero();
      assertThat(run.out())
          .contains("the file has aof-retention-size 5gb", "Next: millrace server " + target())
          .doesNotContain("leave out", "put yours", "copy their", "for an outage of");
      assertThat(directives())
          .contains("aof-retention-size 5gb", "maxmemory 1073741824")
          .noneMatch(line -> line.matches("(dir|appendonly|repl-backlog-size|user default) .*"));
      try (ServerProcess server = startOnWrittenFile();
          RespClient client = RespClient.connect(server.port())) {
        assertThat(client.wire("GET", "it's")).startsWith("-NOAUTH");
        assertThat(client.text("AUTH", password)).isEqualTo("OK");
        client.text("REPLICAOF", "127.0.0.1", redis.port());
        assertThat(client.text("AUTH", "app", "word")).isEqualTo("OK");
        await().until(() -> client.wire("GET", "it's").contains("here"));
        assertThat(client.wire("GET", "other")).startsWith("-NOPERM");
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aServerStartsWithTheFileOfALaterServer(LaterPeers peer) throws Exception {
    try (RealRedis redis = peer.start("--save", "3600 1 300 100 60 10000")) {
      assertThat(convert(redis).status()).isZero();
    }
    assertThat(directives()).hasSizeLessThan(8).noneMatch(line -> line.startsWith("user "));
    startOnWrittenFile().close();
  }

  @Test
  void anyBytesOfAValueRoundTripAndNoneBecomesALine() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    String awkward = " \"'\\#\n\r\0x41\u0085\u00a0\u00ff";
    for (int round = 0; round < 100; round++) {
      StringBuilder value = new StringBuilder();
      random
          .ints(1 + random.nextInt(6), 0, awkward.length())
          .forEach(i -> value.append(awkward.charAt(i)));
      String text = value.toString();
      Files.deleteIfExists(target());

      convertValues("requirepass", text, "logfile", text + "\nport 1", text + "\nport 1", "x");

      assertThat(loaded().server.requirepass.text()).isEqualTo(text);
      assertThat(loaded().replication.masterauth.text()).isEqualTo(text);
      assertThat(loaded().network.port.isExplicit()).isFalse();
    }
  }

  @ParameterizedTest
  @CsvSource({"10.0.0.1 ::1,bind 127.0.0.1", "127.0.0.1 -::1,bind 127.0.0.1 -::1", "'',bind \"\""})
  void theNewServerListensOnNoMoreAddressesThanItsSource(String addresses, String line)
      throws IOException {
    convertValues("bind", addresses, "slave-announce-ip", "10.0.0.1", "port", "0");

    assertThat(directives()).containsExactly(line, "port 0");
  }

  @Test
  void anEmptyBindIsTheDefaultBeforeRedis7() throws IOException {
    convert(running("redis_version:6.2.6", List.of(), "bind", ""));

    assertThat(directives()).isEmpty();
  }

  @Test
  void aProtectionIsWrittenEvenIfItIsTheDefaultOfTheSource() throws IOException {
    convert(
        running(
            "valkey_version:9.1.0",
            List.of(),
            "protected-mode",
            "yes",
            "hide-user-data-from-log",
            "yes"));

    assertThat(directives()).containsExactly("hide-user-data-from-log yes", "protected-mode yes");
  }

  @ParameterizedTest
  @CsvSource({
    "old, on nopass, requirepass",
    "old, on #NEW, masterauth",
    "new, off #NEW, masterauth",
    "'', on #NEW, masterauth",
    "'', off nopass, masterauth"
  })
  void aRequirepassThatIsNotTheLoginOfTheSourceGivesAdviceAndNoMasterauth(
      String requirepass, String rules, String subject) throws IOException {
    String hash = Passwords.hash("new".getBytes(ISO_8859_1));
    String user = "user default " + rules.replace("NEW", hash) + " ~* &* +@all";

    Report report = convert(running("", List.of(user), "requirepass", requirepass));

    assertThat(loaded().replication.masterauth.isSet()).isFalse();
    assertThat(written()).contains("# millrace check, on " + subject);
    assertThat(report.json()).contains("\"topic\":\"" + subject);
  }

  @Test
  void aSourceThatIsReachedOverTlsIsReplicatedSoAndItsFilesAreTried() throws IOException {
    String file = directory.resolve("tls.pem").toString();
    List<String> values =
        List.of(
            "port",
            "0",
            "tls-port",
            "6379",
            "tls-cert-file",
            file,
            "tls-key-file",
            file,
            "tls-ca-cert-file",
            file);
    RunningConfig source = new RunningConfig(values, new InfoText(""), List.of(), true);

    assertThat(convert(source).verdict()).isEqualTo(Report.Verdict.INCOMPLETE);
    assertThat(directives()).contains("tls-replication yes");

    Files.delete(target());
    Files.writeString(Path.of(file), "not a certificate");
    assertThat(convert(source).verdict()).isEqualTo(Report.Verdict.INCOMPATIBLE);
  }

  @ParameterizedTest
  @CsvSource({"appendonly no,appendonlydir", "hz 20,appendonlydir", "appendonly no,appendonly.aof"})
  void anAofThatRedisIgnoresGivesNoFileUntilItIsMovedAway(String line, String name)
      throws IOException {
    Path aof = Files.createFile(directory.resolve(name));
    String content = "dir " + directory + "\n" + line + "\n";

    CommandLineRun run = convert(content);

    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err()).contains(aof.toString());
    assertThat(target()).doesNotExist();
    assertThat(convert(content + "appendonly yes").status()).isZero();

    Files.delete(target());
    Files.delete(aof);
    assertThat(convert(content).status()).isZero();
    assertThat(written().replace("\n#", "")).contains("Move any old AOF");
  }

  @Test
  void aValueOfAServerThatMillraceLacksIsAnObstacleOnceItIsInTheFile() throws IOException {
    assertThat(convertValues("appendfsync", "later").verdict())
        .isEqualTo(Report.Verdict.INCOMPATIBLE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "requirepass two words",
        "requirepass \"open",
        "tls-auth-clients-user CN",
        "maxmemory 4x"
      })
  void aRefusedLineThatMayProtectTheServerStaysAndStopsTheStart(String line) throws IOException {
    CommandLineRun run = convert(line + "\nloadmodule cell.so\nof-tomorrow 1\n");

    assertThat(run.status()).isEqualTo(4);
    assertThat(run.out()).contains("refuses these lines");
    assertThat(directives()).containsExactly(line);
  }

  @Test
  void anIncludeIsInlinedOnlyIfItsLinesChange() throws IOException {
    Path fine = Files.writeString(directory.resolve("fine"), "hz 20\n");
    Path changed = Files.writeString(directory.resolve("changed"), "appendonly no\ntimeout 9\n");

    convert("appendonly yes\ninclude %s\ninclude %s*\n".formatted(fine, changed));

    assertThat(directives()).containsExactly("include " + fine, "timeout 9");
  }

  @Test
  void aSmallBacklogAndAChosenRetentionStay() throws IOException {
    convert("repl-backlog-size 64mb\naof-retention-size 3gb\nappendonly yes\n");

    assertThat(directives())
        .containsExactly("repl-backlog-size 64mb", "aof-retention-size 3gb", "appendonly yes");
  }

  @Test
  void theRetentionIsSizedForTheBusiestMaster() throws IOException {
    List<Report> masters = List.of(new Report("a"), new Report("b"));
    for (int i = 0; i < masters.size(); i++) {
      masters.get(i).figure("data_bytes", Sizing.GB);
      masters.get(i).figure("outage_write_bytes", (2 + i) * Sizing.GB);
    }
    Report cluster = Report.ofCluster("a", masters);
    cluster.next("server", "millrace.conf");

    running("", List.of()).draft("a", Duration.ofHours(1), cluster).write(target(), cluster);

    assertThat(directives()).containsExactly("aof-retention-size 4gb");
  }

  @Test
  void noFileIsOverwrittenAndNoLinkIsFollowed() throws IOException {
    Path elsewhere = directory.resolve("elsewhere");
    Files.createSymbolicLink(target(), elsewhere);
    assertThat(convert("hz 20").err()).contains("is not overwritten");
    assertThat(elsewhere).doesNotExist();

    Files.writeString(elsewhere, "mine");
    assertThat(convert("hz 20").status()).isEqualTo(1);
    assertThatIOException()
        .as("a file that appears during the check")
        .isThrownBy(() -> convertValues());
    assertThat(elsewhere).hasContent("mine");
  }

  @ParameterizedTest
  @ValueSource(strings = {"REDIS0011", "sentinel monitor a 127.0.0.1 1 2"})
  void aDumpOrASentinelsFileGivesNothingToWrite(String content) throws IOException {
    CommandLineRun run = convert(content);

    assertThat(run.status()).isEqualTo(1);
    assertThat(run.err()).contains("nothing to write");
    assertThat(target()).doesNotExist();
  }

  @Test
  void aServerThatHidesItsUsersGivesNoFile() {
    try (RealRedis redis = RealRedis.start("--rename-command", "ACL", "")) {
      CommandLineRun run = convert(redis);

      assertThat(run.status()).isEqualTo(1);
      assertThat(run.err()).contains("could lack its passwords");
      assertThat(target()).doesNotExist();
    }
  }
}
