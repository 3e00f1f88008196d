package dev.millrace.engine.admin.debug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.TwinStreams;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares DEBUG's introspection subcommands and DEBUG REPLICATE with Redis. */
@Timeout(60)
@Tag("server")
class DebugBesideRedisTest {
  private static final String[] DEBUG = {
    "--enable-debug-command", "yes", "--hash-max-listpack-entries", "2"
  };

  @TempDir Path directory;

  @Test
  void debugListpackAndHtstatsShouldMatchRedis() {
    try (TwinStreams twins = new TwinStreams(directory, 1, DEBUG)) {
      twins.talk.play(
          """
          0 HSET|h|f|v
          0 ZADD|z|1|a
          0 RPUSH|l|a|b
          0 SADD|s|1|2
          0 SET|x|1
          0 HSET|large|a|1|b|2|c|3
          0 XADD|st|1-1|a|b
          0 DEBUG|LISTPACK
          0 DEBUG|LISTPACK|h|z
          0 DEBUG|LISTPACK|h
          0 DEBUG|LISTPACK|z
          0 DEBUG|LISTPACK|l
          0 DEBUG|LISTPACK|s
          0 DEBUG|LISTPACK|x
          0 DEBUG|LISTPACK|large
          0 DEBUG|LISTPACK|st
          0 DEBUG|LISTPACK|nokey
          0 DEBUG|HTSTATS-KEY|h
          0 DEBUG|HTSTATS-KEY|x
          0 DEBUG|HTSTATS-KEY|nokey
          0 DEBUG|HTSTATS|x
          0 DEBUG|HTSTATS|99
          0 DEBUG|HTSTATS|5
          """);
      String[] keyStatistics = {"DEBUG", "HTSTATS-KEY", "large"};
      String ours = twins.talk.ours(0).text((Object[]) keyStatistics);
      assertThat(ours).isEqualTo(firstLines(twins.talk.real(0).text((Object[]) keyStatistics)));
    }
  }

  /**
   * Removes the statistics about hash table slots and chain lengths from Redis's reply, because
   * Millrace does not report them.
   */
  private static String firstLines(String statistics) {
    return String.join(
        "",
        statistics
            .lines()
            .filter(line -> line.startsWith("Hash table") || line.contains("elements"))
            .map(line -> line + "\n")
            .toList());
  }

  @Test
  void theDigestShouldIncludeExpiredKeysThatAreNotDeletedYet() {
    try (TwinStreams twins = new TwinStreams(directory, 1, DEBUG)) {
      twins.talk.play(
          """
          0 DEBUG|SET-ACTIVE-EXPIRE|0
          0 SET|brief|v|PX|20
          0 DEBUG|SLEEP|0.05
          0 DEBUG|DIGEST
          0 GET|brief
          0 DEBUG|DIGEST
          """);
    }
  }

  @Test
  void skipChecksumValidationShouldStillRejectMalformedPayloads() {
    byte[] string = HexFormat.of().parseHex("000176" + "0a00" + "0000000000000000");
    byte[] listWithAnEmptyNode = HexFormat.of().parseHex("12010100" + "0a00" + "0000000000000000");
    try (TwinStreams twins = new TwinStreams(directory, 1, DEBUG)) {
      for (RespClient client : List.of(twins.talk.ours(0), twins.talk.real(0))) {
        assertThat(client.wire("RESTORE", "k", "0", string)).contains("checksum are wrong");
        assertThat(client.text("DEBUG", "SET-SKIP-CHECKSUM-VALIDATION", "1")).isEqualTo("OK");
        assertThat(client.text("RESTORE", "k", "0", string)).isEqualTo("OK");
        assertThat(client.text("GET", "k")).isEqualTo("v");
        assertThat(client.wire("RESTORE", "l", "0", listWithAnEmptyNode))
            .isEqualTo("-ERR Bad data format\r\n");
        assertThat(client.text("DEBUG", "SET-SKIP-CHECKSUM-VALIDATION", "0")).isEqualTo("OK");
        assertThat(client.wire("RESTORE", "j", "0", string)).contains("checksum are wrong");
      }
    }
  }

  @Test
  void debugReplicateShouldPropagateACommandWithoutRunningIt() {
    try (TwinStreams twins = new TwinStreams(directory, 1, DEBUG)) {
      twins.talk.play(
          """
          0 SET|a|1
          0 DEBUG|REPLICATE
          0 DEBUG|REPLICATE|set|b|2
          0 GET|b
          0 DEBUG|REPLICATE|PUBLISH|channel|word
          """);
      twins.end();
      assertThat(twins.ours()).isEqualTo(twins.real()).contains("set b 2");
      // DEBUG REPLICATE in Redis accepts any command. Millrace refuses the ones below: its
      // replication stream is also its AOF, and the AOF must stay loadable.
      for (String refused : List.of("foo", "SHUTDOWN", "MULTI")) {
        assertThat(twins.talk.ours(0).wire("DEBUG", "REPLICATE", refused))
            .startsWith("-ERR only write and publish commands");
      }
    }
  }
}
