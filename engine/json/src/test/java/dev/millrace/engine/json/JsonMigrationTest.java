package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.engine.value.ModuleRdb;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests migrating documents from RedisJSON or valkey-json, by replication or by loading their
 * files.
 */
@Tag("server")
class JsonMigrationTest {

  private static final String EMPTIED = "JSON.SET k $ [1];JSON.DEL k $[0];JSON.ARRAPPEND k $ true";
  private static final String[] VERSION = {"--redis-version", "8.8"};

  @TempDir Path directory;

  private static byte[] stream(String commands) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (String command : commands.split(";", -1)) {
      all.writeBytes(CommandRunner.encode((Object[]) command.split(" ", -1)));
    }
    return all.toByteArray();
  }

  private static byte[] rdb(String keys) {
    return ("REDIS0010" + keys + "\377" + "\0".repeat(8)).getBytes(StandardCharsets.ISO_8859_1);
  }

  private static ScriptedMaster.Script withModule(String name, int version, String commands) {
    return link -> {
      link.handshake(
          "*2 $7 modules *1 *4 $4 name $%d %s $3 ver :%d "
              .formatted(name.length(), name, version)
              .replace(" ", "\r\n"));
      link.send("+FULLRESYNC " + "a".repeat(40) + " 100\r\n");
      link.sendDataset(rdb(""));
      link.send(stream(commands));
      link.readUntilClosed();
    };
  }

  @ParameterizedTest
  @CsvSource({"json, 10002, valkey, [false]", "ReJSON, 20809, redis-stack, [true]"})
  void l5_theMastersJsonDialectShouldSurviveRestartsAndChainedReplication(
      String module, int version, String dialect, String expected) {
    try (ScriptedMaster master =
            ScriptedMaster.start(
                withModule(module, version, EMPTIED + ";JSON.CLEAR k $[0];SET done 1"));
        InProcessServer replica = InProcessServer.start(VERSION);
        InProcessServer chained = InProcessServer.start(VERSION)) {
      replica.client().call("SET", "own", "history");
      replica.follow(master.port());
      Followers.awaitLink(replica);
      chained.follow(replica.port());
      await().until(() -> chained.client().wire("EXISTS", "done").startsWith(":1"));
      assertThat(master.syncRequests()).containsExactly("PSYNC ? -1");
      assertThat(chained.client().text("JSON.GET", "k")).isEqualTo(expected);

      replica.stop();
      replica.restart();
      assertThat(replica.client().text("JSON.GET", "k")).isEqualTo(expected);

      replica.client().call("SAVE");
      replica.stop();
      replica.restart("--appendonly", "no");
      assertThat(replica.infoField("persistence", "json_source_dialect")).isEqualTo(dialect);
    }
  }

  @ParameterizedTest
  @CsvSource({"80001, redis-8-0", "80405, redis-8-0", "80600, redis"})
  void l5_switchingToARedis8MasterShouldForceAFullSync(int version, String dialect) {
    String commands = "JSON.SET k $ {};JSON.MSET k $.a 1 k $.a 2;SET done 1";
    try (ScriptedMaster master = ScriptedMaster.start(withModule("ReJSON", version, commands));
        InProcessServer replica = InProcessServer.start(VERSION)) {
      replica.client().call("SET", "own", "history");
      replica.follow(master.port());
      await().until(() -> replica.client().wire("EXISTS", "done").startsWith(":1"));
      assertThat(replica.infoField("persistence", "json_source_dialect")).isEqualTo(dialect);
      assertThat(master.syncRequests()).containsExactly("PSYNC ? -1");
      assertThat(replica.client().text("JSON.GET", "k", "a")).isEqualTo("1");
    }
  }

  @Test
  void l5_aReplicaShouldRequestAFullSyncIfJsonMsetFailsHalfway() {
    try (ScriptedMaster master =
            ScriptedMaster.start(
                withModule("other", 1, "JSON.SET k $ {};JSON.MSET k $.a 1 k $.a 2"),
                withModule("other", 1, "SET done 1"));
        InProcessServer replica = InProcessServer.start(VERSION)) {
      replica.follow(master.port());
      await().until(() -> replica.client().wire("EXISTS", "done").startsWith(":1"));
      assertThat(master.syncRequests()).hasSize(2).endsWith("PSYNC ? -1");
    }
  }

  @Test
  void loadingAnAofShouldRequireTheDialectSettingOnlyForAmbiguousJsonCommands() throws IOException {
    Files.write(
        directory.resolve("appendonly.aof"),
        stream("JSON.SET k $ [1];JSON.NUMINCRBY k $[?(@>0)] 1;" + EMPTIED));
    assertThatThrownBy(() -> InProcessServer.start(directory).close())
        .hasStackTraceContaining("'JSON.DEL'")
        .hasStackTraceContaining("json-source-dialect");

    try (InProcessServer server =
        InProcessServer.start(
            directory, VERSION[0], VERSION[1], "--json-source-dialect", "valkey")) {
      assertThat(server.client().text("JSON.GET", "k")).isEqualTo("[true]");
    }
  }

  @ParameterizedTest
  @CsvSource({"JSON.SET k $['a\\\\b'] 1", "NOSUCH k"})
  void anImportErrorShouldNameTheFailedCommand(String command) throws IOException {
    Files.write(directory.resolve("appendonly.aof"), stream("JSON.SET k $ {};" + command));
    assertThatThrownBy(
            () -> InProcessServer.start(directory, "--json-source-dialect", "redis-8-0").close())
        .rootCause()
        .hasMessageContaining(command.substring(0, command.indexOf(' ')))
        .hasMessageNotContaining("offset");
  }

  @Test
  void shouldSkipUnsupportedDocumentsInAnRdb() throws IOException {
    Files.write(
        directory.resolve("dump.rdb"),
        rdb(document('a', 3, "\"\351\"") + document('b', 0, "1") + document('c', 3, "1")));
    assertThatThrownBy(() -> InProcessServer.start(directory).close())
        .hasStackTraceContaining("skip-unsupported-types");

    try (InProcessServer server =
        InProcessServer.start(directory, "--skip-unsupported-types", "yes")) {
      assertThat(server.client().text("DBSIZE")).isEqualTo("1");
      assertThat(server.infoField("persistence", "skipped_type0"))
          .isEqualTo("kind=keys,type=ReJSON-RL,count=2,examples=a b");
    }
  }

  private static String document(char key, int version, String text) {
    byte[] id = ByteBuffer.allocate(Long.BYTES).putLong(ModuleRdb.id("ReJSON-RL", version)).array();
    return "\7\1%c\201%s\5%c%s\0"
        .formatted(key, new String(id, StandardCharsets.ISO_8859_1), text.length(), text);
  }
}
