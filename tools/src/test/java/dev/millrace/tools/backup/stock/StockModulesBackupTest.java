package dev.millrace.tools.backup.stock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup of a stock master records what a restore needs to apply its module commands. */
@Timeout(120)
@Tag("server")
class StockModulesBackupTest {
  private static final String ID = "a".repeat(40);
  private static final String HELLO =
      "*4 $6 server $5 redis $7 modules *1 *4 $4 name $2 bf $3 ver :80800 ".replace(" ", "\r\n");
  private static final String STREAM =
      array("BF.ADD", "bloom", "x") + array("CF.ADD", "cuckoo", "x");
  private static final String INFO =
      "role:master\r\nmaster_replid:%s\r\nmaster_repl_offset:%d\r\n".formatted(ID, STREAM.length());

  @TempDir Path root;
  private final ScriptedMaster master = ScriptedMaster.start();
  private final FakeS3 s3 = new FakeS3(new MemoryStore());
  private final Map<String, String> settings =
      new ConcurrentHashMap<>(
          Map.of(
              "bf-error-rate",
              "0.01",
              "bf-initial-size",
              "5000",
              "bf-expansion-factor",
              "2",
              "cf-initial-size",
              "1024",
              "cf-bucket-size",
              "2",
              "cf-max-iterations",
              "20",
              "cf-expansion-factor",
              "1"));

  StockModulesBackupTest() throws IOException {
    for (int i = 0; i < 100; i++) {
      master.then(this::serve);
    }
  }

  @AfterEach
  void close() throws IOException {
    master.close();
    s3.close();
  }

  @Test
  void aRestoreShouldUseTheMastersDefaultsAndSkipNoSupportedType() {
    backUp(root.resolve("backup"));
    succeed("restore", root.resolve("backup"), root.resolve("restored"));

    try (InProcessServer restored =
        InProcessServer.start(
            root.resolve("restored"),
            "--appendonly",
            "yes",
            "--redis-version",
            "8.8",
            "--skip-unsupported-types",
            "yes")) {
      assertThat(restored.client().wire("BF.INFO", "bloom", "CAPACITY")).contains(":5000");
      assertThat(restored.client().wire("CF.EXISTS", "cuckoo", "x")).startsWith(":1");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBackupShouldResumeOnlyWhileTheDefaultsAreUnchanged(boolean inBucket) {
    Object backup = inBucket ? "s3://backups/prod" : root;
    backUp(backup);
    assertThat(backUp(backup)).doesNotContain("copying the dataset");

    settings.put("cf-bucket-size", "4");
    assertThat(backUp(backup)).contains("need a full sync", "copying the dataset");
    assertThat(backUp(backup)).doesNotContain("copying the dataset");
  }

  @Test
  void aBackupShouldWarnIfItCannotReadTheDefaults() {
    settings.clear();
    assertThat(backUp(root)).containsOnlyOnce("+config|get");
  }

  private String backUp(Object backup) {
    return succeed("backup", "127.0.0.1:" + master.port(), backup, "--once");
  }

  private String succeed(Object... arguments) {
    CommandLineRun run =
        CommandLineRun.of(Stream.concat(Stream.of(arguments), s3.options().stream()).toArray());
    assertThat(run.status()).as("%s%s", run.out(), run.err()).isZero();
    return run.out();
  }

  private void serve(ScriptedMaster.Link link) throws IOException {
    while (true) {
      String[] command = link.command().split(" ", -1);
      link.send(reply(command).getBytes(StandardCharsets.ISO_8859_1));
      if (command[0].equals("PSYNC")) {
        link.readUntilClosed();
      }
    }
  }

  private String reply(String[] command) {
    return switch (command[0]) {
      case "PING" -> "+PONG\r\n";
      case "HELLO" -> HELLO;
      case "INFO" -> bulk(INFO);
      case "CONFIG" ->
          settings.containsKey(command[2])
              ? array(command[2], settings.get(command[2]))
              : "-NOPERM\r\n";
      case "PSYNC" ->
          command[1].equals(ID)
              ? "+CONTINUE\r\n"
              : "+FULLRESYNC " + ID + " 0\r\n$18\r\nREDIS0010\377" + "\0".repeat(8) + STREAM;
      default -> "-ERR unknown command\r\n";
    };
  }

  private static String array(String... items) {
    return "*"
        + items.length
        + "\r\n"
        + Stream.of(items).map(StockModulesBackupTest::bulk).collect(Collectors.joining());
  }

  private static String bulk(String text) {
    return "$" + text.length() + "\r\n" + text + "\r\n";
  }
}
