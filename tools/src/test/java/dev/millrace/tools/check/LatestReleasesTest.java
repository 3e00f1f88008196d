package dev.millrace.tools.check;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.tools.CommandLineRun;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code millrace check} on a mock of Redis 8.12 or Valkey 9.2, which the tests cannot install. */
@Tag("slow")
class LatestReleasesTest {
  private final Map<String, String> replies =
      new HashMap<>(
          Map.of(
              "PING",
              "+PONG\r\n",
              "CONFIG GET *",
              array("repl-compression", "0"),
              "ACL LIST",
              array("user default on nopass ~* &* +@all"),
              "COMMAND INFO psync",
              "*1\r\n" + array("psync")));

  private static String array(String... items) {
    return new String(RequestWriter.encode(ISO_8859_1, List.of(items)), ISO_8859_1);
  }

  /** Returns the exit status and the report, on one line. */
  private String check(String infoFields) {
    String info =
        ("redis_version:8.12.0 role:master used_memory:1000000 number_of_cached_scripts:0 pubsub_channels:0"
                + " total_net_input_bytes:1 master_repl_offset:1 repl_backlog_active:1 cmdstat_ping:calls=1 "
                + infoFields)
            .replace(" ", "\r\n");
    try (ScriptedMaster server =
        ScriptedMaster.start(link -> {
          while (true) {
            String command = link.command();
            link.send(
                command.startsWith("INFO")
                    ? "$" + info.length() + "\r\n" + info + "\r\n"
                    : replies.getOrDefault(command, "-ERR not in the mock\r\n"));
          }
        })) {
      CommandLineRun run = CommandLineRun.of("check", "127.0.0.1:" + server.port(), "--measure=1s");
      return (run.status() + " " + run.out() + run.err()).replaceAll("\\s+", " ");
    }
  }

  @Test
  void unknownDirectivesAndValuesShouldBeDifferences() {
    replies.put(
        "CONFIG GET *",
        array(
            "repl-compression",
            "0",
            "rdbcompression",
            "lz4",
            "appendfsync",
            "later",
            "of-tomorrow",
            "1",
            "tls-groups",
            ""));

    assertThat(check(""))
        .startsWith("0 ")
        .contains("lz4 is treated as yes", "appendfsync has a value", "of-tomorrow")
        .doesNotContain("repl-compression");
  }

  @Test
  void whatMillraceLacksShouldBeNamedWithAKey() {
    replies.put(
        "CONFIG GET *",
        array(
            "json-auto-create-deep-paths",
            "yes",
            "cluster-databases",
            "4",
            "bitmap-default-roaring",
            "yes"));
    replies.put("ACL LIST", array("role reader ~* +get", "user app on role=reader"));
    replies.put("SCAN 0 COUNT 100", "*2\r\n$1\r\n0\r\n" + array("seen", "routes", "tags"));
    replies.put("BLESS SCAN 0 NO-EVICT COUNT 10", "*2\r\n$1\r\n0\r\n" + array("tags"));
    replies.putAll(
        Map.of(
            "TYPE seen", "+bitmap\r\n", "TYPE routes", "+pathhash\r\n", "TYPE tags", "+set\r\n"));

    assertThat(check("blessed_keys:1 db0:keys=3,subexpiry=1"))
        .startsWith("4 ")
        .containsSubsequence(
            "first: roaring bitmap (1, such as seen)",
            "leaves them out: BLESS marks (1, such as tags), Path Hash (1, such as routes)",
            "json-auto-create-deep-paths",
            "cluster-databases",
            "bitmap-default-roaring yes",
            "reader: ",
            "ACL roles",
            "'app'",
            "ACL roles",
            "Different",
            "Not checked",
            "sets with expiring members");
  }
}
