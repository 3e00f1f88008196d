package dev.millrace.tools.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.server.ServerTables;
import dev.millrace.tools.CommandLineRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code millrace check} on configuration files and on files that it cannot use. */
@Tag("slow")
class CheckFilesTest {
  @TempDir Path directory;

  private CommandLineRun check(String content) throws IOException {
    return CommandLineRun.of(
        "check", Files.writeString(directory.resolve("my redis.conf"), content));
  }

  @Test
  void anOrdinaryFileShouldPassWithItsDifferencesAndChangeNothing() throws IOException {
    CommandLineRun run =
        check(
            """
            \uFEFFdir %s\r
            logfile redis.log
            pidfile redis.pid
            cluster-enabled yes
            daemonize yes
            loadmodule /usr/lib/redisearch.so
            """
                .formatted(directory));

    assertThat(run.status()).as("%s", run).isZero();
    assertThat(run.out())
        .contains(
            "without effect: daemonize",
            "redisearch.so",
            "defaults to yes",
            "Not checked",
            "Steps: \"A cluster\"",
            "Next: millrace server '" + directory + "/my redis.conf'");
    assertThat(directory.toFile().list()).containsExactly("my redis.conf");
  }

  @Test
  void everyObstacleShouldBeNamedWithoutSecretsOrControlCharacters() throws IOException {
    CommandLineRun run =
        check(
            """
            requirepass two secrets
            loadmodule /opt/\033[2Jcell.so secret
            import-mode yes
            rename-command nosuch secret
            user app on #secret
            """);

    assertThat(run.status()).isEqualTo(4);
    assertThat(run.out())
        .contains("line 1, requirepass", "cell.so", "line 3, import-mode", "nosuch", "'app'")
        .doesNotContain("secret", "\033");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "dir %s",
        "include %s",
        "aclfile %s",
        "tls-port 1\ntls-auth-clients no\ntls-cert-file %1$s\ntls-key-file %1$s"
      })
  void aPathOfAnotherMachineShouldCountAsNotChecked(String lines) throws IOException {
    CommandLineRun run = check(lines.formatted(directory.resolve("elsewhere")));

    assertThat(run.status()).as("%s", run).isEqualTo(3);
    assertThat(run.out()).contains("elsewhere");
  }

  @Test
  void aSentinelsFileShouldBeReadAsASentinelDoes() throws IOException {
    assertThat(check("sentinel monitor a 127.0.0.1 1 2\n").out())
        .contains("Next: millrace sentinel");
  }

  @ParameterizedTest
  @CsvSource({"+@all,0", "+sentinel|masters,0", "+nosuch,4"})
  void theUsersOfASentinelShouldBeChecked(String rule, int status) throws IOException {
    CommandLineRun run = check("sentinel monitor a 127.0.0.1 1 2\nuser default on &* " + rule);

    assertThat(run.status()).as("%s", run).isEqualTo(status);
    assertThat(run.out()).contains("Steps: \"Under Sentinel\"");
  }

  @Test
  void usersWithoutChannelsShouldBeNamedUnlessTheDefaultIsSet() throws IOException {
    Path users =
        Files.writeString(directory.resolve("acl"), "user app on +@all\n\nuser news on &news\n");

    assertThat(check("aclfile " + users).out()).contains("loses Pub/Sub", " app\n");
    assertThat(check("user app on +@all").out()).contains("loses Pub/Sub");
    assertThat(check("acl-pubsub-default allchannels\naclfile " + users).out())
        .doesNotContain("Pub/Sub");
  }

  @Test
  void turningOffTheAofShouldBeAdvisedAgainst() throws IOException {
    assertThat(check("appendonly no").out()).contains("leave out appendonly no");
    assertThat(check("appendonly yes").out()).doesNotContain("appendonly");
  }

  @Test
  void aLargeBacklogShouldBeAdvisedAgainst() throws IOException {
    assertThat(check("repl-backlog-size 65mb").out()).contains("leave out repl-backlog-size");
    assertThat(check("repl-backlog-size 64mb").out()).doesNotContain("repl-backlog-size");
  }

  @Test
  void aDumpOfARedisBefore7ShouldBeWarnedOfTheWayBack() throws IOException {
    Path file = directory.resolve("dump.rdb");
    String end = "\377" + "\0".repeat(Long.BYTES);

    Files.writeString(file, "REDIS0009" + end, StandardCharsets.ISO_8859_1);
    assertThat(CommandLineRun.of("check", file).out())
        .contains("going back needs Redis 7.0", "\"By an RDB file\" and \"Redis 6.2\"");
    Files.writeString(file, "REDIS0010" + end, StandardCharsets.ISO_8859_1);
    assertThat(CommandLineRun.of("check", file).out())
        .contains("Steps")
        .doesNotContain("going back");
  }

  @ParameterizedTest
  @CsvSource({"'',is empty", "*2,AOF", "REDIS0011,my redis.conf"})
  void anUnusableFileShouldFailWithoutAReport(String content, String message) throws IOException {
    CommandLineRun run = check(content);

    assertThat(run.status()).isEqualTo(1);
    assertThat(run.out()).isEmpty();
    assertThat(run.err()).contains(message);
  }

  @Test
  void eachCommandWithADifferenceShouldExistAndBeDocumented() throws IOException {
    String page = Files.readString(Path.of("../docs/reference/compatibility.md"));
    try (ServerTables millrace = new ServerTables()) {
      for (String name : ServerCheck.DIFFERENCES.keySet()) {
        assertThat(millrace.command(name)).as(name).isNotNull();
        assertThat(page).containsIgnoringCase("`" + name.replace('|', ' ') + "`");
      }
    }
  }
}
