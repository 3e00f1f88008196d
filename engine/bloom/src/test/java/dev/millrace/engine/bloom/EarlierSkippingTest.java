package dev.millrace.engine.bloom;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.ScriptedMaster;
import dev.millrace.engine.value.ModuleRdb;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests directories in which release 0.3.0 skipped or dropped data. */
@Tag("server")
class EarlierSkippingTest {
  private static final String[] PLAIN = {"--redis-version", "8.8"};
  private static final String[] SKIPPING = {
    "--redis-version", "8.8", "--skip-unsupported-types", "yes"
  };
  private static final String COUNTED = "\372\22millrace-skipped-0\24keys MBbloomCF 1 old";
  private static final String NO_INDEX = moduleData("\2\0");
  private static final String INDEX = moduleData("\2\1\5\1i");

  @TempDir Path directory;

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  private static String moduleData(String fields) {
    return "\367\201"
        + text(ByteBuffer.allocate(Long.BYTES).putLong(ModuleRdb.id("ft_index0", 23)).array())
        + "\2\1"
        + fields
        + "\0";
  }

  private static byte[] payload() {
    try (Store store = new Store()) {
      store.run("CF.ADD f a");
      return store.dump("f");
    }
  }

  private static String storedFilter() {
    String payload = text(payload());
    return "\7\3old" + payload.substring(1, payload.length() - 10);
  }

  private static byte[] rdb(String content) {
    return ("REDIS0010" + content + "\377" + "\0".repeat(8)).getBytes(StandardCharsets.ISO_8859_1);
  }

  private void store(String base, byte[]... commands) throws IOException {
    Path aof = Files.createDirectory(directory.resolve("appendonlydir"));
    String baseName = new BaseName(0).fileName();
    String segmentName = new SegmentName(0).fileName();
    Files.write(aof.resolve(baseName), rdb(base));
    Files.writeString(
        aof.resolve(segmentName),
        Stream.of(commands).map(EarlierSkippingTest::text).collect(Collectors.joining()),
        StandardCharsets.ISO_8859_1);
    Files.writeString(
        aof.resolve("appendonly.aof.manifest"),
        "file %s seq 1 type b\nfile %s seq 1 type i\n".formatted(baseName, segmentName));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void l5_whatWasSkippedShouldStaySkippedAndNewWritesShouldLast(boolean hasMastersBase)
      throws IOException {
    store(
        hasMastersBase ? storedFilter() : COUNTED,
        CommandRunner.encode("CF.ADD", "old", "b"),
        CommandRunner.encode("TOPK.RESERVE", "top", 1),
        CommandRunner.encode("RESTORE", "restored", 0, payload()));
    try (InProcessServer server = InProcessServer.start(directory, SKIPPING);
        InProcessServer replica = InProcessServer.start(SKIPPING)) {
      assertThat(server.client().text("DBSIZE")).isEqualTo("0");
      replica.follow(server.port());
      Followers.awaitLink(replica);
      if (hasMastersBase) {
        server.client().call("CF.ADD", "new", "a");
      } else {
        server.client().call("RESTORE", "new", 0, payload());
      }
      Followers.awaitOffset(server, replica);
      server.stop();
      server.restart();
      for (InProcessServer each : List.of(server, replica)) {
        assertThat(each.client().text("KEYS", "*")).isEqualTo("[new]");
        assertThat(each.infoNumber("persistence", "skipped_keys")).isEqualTo(2);
        assertThat(each.infoNumber("persistence", "skipped_commands")).isEqualTo(2);
      }
      server.client().call("DEBUG", "RELOAD");
      assertThat(server.client().text("CF.EXISTS", "new", "a")).isEqualTo("1");
    }
  }

  @Test
  void l5_removingTheDirectiveShouldNotCreatePartialValues() throws IOException {
    store(COUNTED, CommandRunner.encode("CF.ADD", "old", "b"));
    try (InProcessServer server = InProcessServer.start(directory, PLAIN)) {
      assertThat(server.client().text("DBSIZE")).isEqualTo("0");
    }
  }

  @Test
  void aNewFullSyncShouldBringTheSkippedTypes() throws IOException {
    store(COUNTED);
    try (ScriptedMaster master =
            ScriptedMaster.start(
                ScriptedMaster.fullSync("a".repeat(40), 100, rdb(NO_INDEX + storedFilter())));
        InProcessServer replica = InProcessServer.start(directory, SKIPPING)) {
      replica.follow(master.port());
      Followers.awaitLink(replica);
      replica.stop();
      replica.restart();
      assertThat(replica.client().text("CF.EXISTS", "old", "a")).isEqualTo("1");
      assertThat(replica.info("persistence")).doesNotContainKey("skipped_type0");
    }
  }

  @Test
  void aStoredBaseWithASearchIndexShouldOpenAndCountIt() throws IOException {
    store(INDEX);
    try (InProcessServer server = InProcessServer.start(directory, PLAIN)) {
      assertThat(server.infoNumber("persistence", "skipped_module_data")).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"dump.rdb", "appendonly.aof"})
  void anImportWithASearchIndexShouldNeedTheDirective(String file) throws IOException {
    Files.write(directory.resolve(file), rdb(NO_INDEX + INDEX + storedFilter()));
    assertThatThrownBy(() -> InProcessServer.start(directory, PLAIN).close())
        .hasStackTraceContaining(
            "search index (a server skips it with skip-unsupported-types yes)");
    try (InProcessServer server = InProcessServer.start(directory, SKIPPING)) {
      assertThat(server.infoNumber("persistence", "skipped_module_data")).isEqualTo(1);
      assertThat(server.client().text("DBSIZE")).isEqualTo("1");
    }
  }

  @Test
  void aFullSyncWithASearchIndexShouldBeRefused() {
    // A retry that fails in another way would replace the reason in INFO.
    ScriptedMaster.Script[] attempts = new ScriptedMaster.Script[100];
    Arrays.fill(attempts, ScriptedMaster.fullSync("a".repeat(40), 100, rdb(INDEX)));
    try (ScriptedMaster master = ScriptedMaster.start(attempts);
        InProcessServer replica = InProcessServer.start(PLAIN)) {
      replica.follow(master.port());
      await().until(() -> replica.info("replication").toString().contains("search index"));
      assertThat(replica.infoField("replication", "master_link_status")).isEqualTo("down");
    }
  }
}
