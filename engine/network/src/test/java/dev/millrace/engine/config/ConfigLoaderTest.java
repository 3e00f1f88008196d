package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigLoaderTest {
  @TempDir Path directory;

  private final Config config = new Config();
  private final ConfigLoader loader = new ConfigLoader(config, "Millrace 1.2.3");

  private void load(String input, String... arguments) throws ConfigFileException {
    loader.load(
        ServerArguments.parse(List.of(arguments)),
        new ByteArrayInputStream(input.getBytes(StandardCharsets.ISO_8859_1)));
  }

  @Test
  void shouldApplyTheFileThenStdinThenCommandLineOptions() throws Exception {
    Path file = Files.writeString(directory.resolve("r.conf"), "port 1\ntimeout 1\nhz 1\n");

    load("timeout 2\nhz 2\n", file.toString(), "--hz", "3", "-");

    assertThat(config.network.port.value()).isEqualTo(1);
    assertThat(config.network.timeout.value()).isEqualTo(2);
    assertThat(config.server.hz.value()).isEqualTo(3);
    assertThat(config.file()).isEqualTo(file);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDeletedOrEmptiedFileShouldBeRewrittenWithItsIncludesAndRenamedCommands(boolean isDeleted)
      throws Exception {
    String user = "user app on nopass ~* +@all";
    String include =
        "include " + Files.writeString(directory.resolve("a.conf"), "requirepass s3cr\n" + user);
    String rename = "rename-command flushall \"\"";
    Path file = Files.write(directory.resolve("r.conf"), List.of(include, rename, "hz 1"));
    load("", file.toString(), "--hz", "2");
    if (isDeleted) {
      Files.delete(file);
    } else {
      Files.writeString(file, "\n");
    }

    for (int rewrite = 0; rewrite < 2; rewrite++) {
      new ConfigRewriter(config, List.of(user), false).write(file);

      assertThat(Files.readAllLines(file))
          .startsWith(include, rename, "hz 2")
          .noneMatch(line -> line.contains("s3cr") || line.equals(user));
    }
  }

  @Test
  void shouldAcceptAnOptionValueThatStartsWithDashes() throws Exception {
    load("", "--requirepass", "--secret", "--save", "60", "1", "--appendonly", "no", "--save");

    assertThat(config.server.requirepass.value()).isEqualTo("--secret");
    assertThat(config.persistence.appendonly.value()).isFalse();
    assertThat(config.persistence.save.value()).isEmpty();
  }

  @Test
  void besideAnAofOnlySavePointsThatWereSetShouldCreateADump() throws Exception {
    load("appendonly yes\n", "-");
    assertThat(config.persistence.followsSavePoints(false)).isFalse();
    assertThat(config.persistence.followsSavePoints(true)).isTrue();

    load("save 3600 1 300 100 60 10000\n", "-");
    assertThat(config.persistence.followsSavePoints(false)).isTrue();
  }

  @Test
  void anErrorShouldQuoteALineAsItWasWritten() throws Exception {
    Path file = Files.writeString(directory.resolve("r.conf"), "größe 東京\n");

    assertThatThrownBy(() -> load("", "--include", file.toString(), "--zurück", "1"))
        .hasMessageContainingAll(">>> 'größe 東京'", ">>> 'zurück ");
  }

  @Test
  void saveLinesShouldAccumulateAndReplaceTheDefaults() throws Exception {
    load("save 900 1\nsave 300 10 60 5\n", "-");

    assertThat(config.persistence.save.value())
        .containsExactly(new SavePoint(900, 1), new SavePoint(300, 10), new SavePoint(60, 5));

    config.set(List.of("save", "1 2"), false);

    assertThat(config.persistence.save.value()).containsExactly(new SavePoint(1, 2));
  }

  @Test
  void shouldIncludeFilesByGlobInOrder() throws Exception {
    Files.writeString(directory.resolve("a.conf"), "hz 1\nport 5\n");
    Files.writeString(directory.resolve("b.conf"), "hz 2\n");

    load("hz 3\ninclude " + directory + "/*.conf\n", "-");

    assertThat(config.server.hz.value()).isEqualTo(2);
    assertThat(config.network.port.value()).isEqualTo(5);
  }

  @Test
  void shouldExpandGlobsInIncludedDirectoryNames() throws Exception {
    for (String subdirectory : List.of("b.d", "a.d", ".old.d", "c")) {
      Files.createDirectory(directory.resolve(subdirectory));
      Files.writeString(
          directory.resolve(subdirectory).resolve("r.conf"), "dbfilename " + subdirectory + "\n");
    }
    Files.writeString(directory.resolve("file.d"), "not a directory");

    load("include " + directory + "/*.d/r.conf\n", "-");
    assertThat(config.persistence.dbfilename.value()).isEqualTo("b.d");

    load("include " + directory + "/[!b].d/?.conf\ninclude " + directory + "/none*/x\n", "-");
    assertThat(config.persistence.dbfilename.value()).isEqualTo("a.d");
  }

  @Test
  void shouldAcceptByteOrderMarksUtf16AndAnyLineEnding() throws Exception {
    String text = "port 7\r\n\tdbfilename\t\"p\u00e4.rdb\"  \r\nhz 5";
    List<byte[]> saved =
        List.of(
            text.getBytes(StandardCharsets.UTF_8),
            ("\ufeff" + text).getBytes(StandardCharsets.UTF_8),
            ("\ufeff" + text).getBytes(StandardCharsets.UTF_16LE),
            ("\ufeff" + text).getBytes(StandardCharsets.UTF_16BE),
            text.getBytes(StandardCharsets.UTF_16LE),
            text.getBytes(StandardCharsets.UTF_16BE),
            text.replace("\r\n", "\r").getBytes(StandardCharsets.UTF_8));
    for (byte[] content : saved) {
      Config fresh = new Config();
      Path file = Files.write(directory.resolve("r.conf"), content);

      new ConfigLoader(fresh, "Millrace")
          .load(ServerArguments.parse(List.of(file.toString())), InputStream.nullInputStream());

      assertThat(fresh.network.port.value()).isEqualTo(7);
      assertThat(fresh.persistence.dbfilename.value()).isEqualTo("p\u00e4.rdb");
      assertThat(fresh.server.hz.value()).isEqualTo(5);
    }
  }

  @Test
  void shouldNameInvisibleCharactersInErrors() {
    assertThatThrownBy(() -> load("port\u00c2\u00a07\n", "-"))
        .hasMessageContaining("no-break space");
    assertThatThrownBy(() -> load("port 7\0 \n", "-")).hasMessageContaining("NUL byte");
  }

  @Test
  void shouldNameTheIncludedFileThatHasTheError() throws Exception {
    Path file = Files.writeString(directory.resolve("a.conf"), "hz 1\nfoo 2\n");

    assertThatThrownBy(() -> load("port 1\ninclude " + file + "\n", "-"))
        .hasMessageContaining("Reading the configuration file " + file + ", at line 2\n");
  }

  @Test
  void shouldRejectRecursiveIncludes() throws Exception {
    Path file = directory.resolve("self.conf");
    Files.writeString(file, "include " + file + "\n");

    assertThatThrownBy(() -> load("", file.toString())).hasMessageContaining("nested includes");
  }

  @Test
  void shouldReportAMissingFile() {
    assertThatThrownBy(() -> load("", "/nonexistent/x.conf"))
        .hasMessage(
            "Fatal error, can't open config file '/nonexistent/x.conf': No such file or"
                + " directory\n");
  }

  @Test
  void shouldRejectUnsupportedOrMalformedDirectives() {
    assertThatThrownBy(() -> load("\nloadmodule /x.so\n", "-"))
        .hasMessage(
            """

            *** FATAL CONFIG FILE ERROR (Millrace 1.2.3) ***
            Reading the configuration file, at line 2
            >>> 'loadmodule /x.so'
            Modules are not supported, except for the built-in JSON, Bloom and time series modules. \
            Remove the line if you do not need this one
            """);
    assertThatThrownBy(() -> load("user\n", "-")).hasMessageContaining("Bad directive");
    assertThatThrownBy(() -> load("rename-command FLUSHALL\n", "-"))
        .hasMessageContaining("Bad directive");
    assertThatThrownBy(() -> load("sentinel myid x\n", "-"))
        .hasMessageContaining("sentinel directive while not in sentinel mode");
  }

  @Test
  void shouldRejectReplicaofInClusterMode() throws Exception {
    load("cluster-enabled yes\n", "-");
    assertThat(config.mode()).isEqualTo(Mode.CLUSTER);

    assertThatThrownBy(() -> load("cluster-enabled yes\nreplicaof 127.0.0.1 6379\n", "-"))
        .hasMessageContaining("replicaof directive not allowed in cluster mode");
  }

  @Test
  void shouldCollectRenameCommandAndUserLines() throws Exception {
    load("rename-command FLUSHALL \"\"\nuser a on\n", "-");

    assertThat(config.renameLines()).containsExactly(List.of("rename-command", "FLUSHALL", ""));
    assertThat(config.userLines()).containsExactly(List.of("user", "a", "on"));
  }

  @Test
  void shouldResolveARelativeDirAgainstThePreviousDir() throws Exception {
    Files.createDirectory(directory.resolve("d\u00e9"));

    load("dir " + directory + "\ndir \"d\\xc3\\xa9\"\n", "-");

    assertThat(config.persistence.dir.value()).isEqualTo(directory.resolve("d\u00e9").toString());
  }

  @Test
  void shouldRecognizeVersionAndHelpOptions() throws Exception {
    assertThat(ServerArguments.parse(List.of("-v")).action())
        .isEqualTo(ServerArguments.Action.VERSION);
    assertThat(ServerArguments.parse(List.of("--help")).action())
        .isEqualTo(ServerArguments.Action.HELP);
    assertThat(ServerArguments.parse(List.of()).action()).isEqualTo(ServerArguments.Action.RUN);
    assertThat(ServerArguments.parse(List.of("--help", "--sentinel")).action())
        .isEqualTo(ServerArguments.Action.HELP);
  }

  @Test
  void shouldRecognizeTheSentinelOption() throws Exception {
    assertThat(ServerArguments.parse(List.of("x.conf")).mode()).isEqualTo(Mode.STANDALONE);
    ServerArguments sentinel =
        ServerArguments.parse(List.of("x.conf", "--sentinel", "--port", "7"));
    assertThat(sentinel.mode()).isEqualTo(Mode.SENTINEL);
    assertThat(sentinel.options()).isEqualTo("port \"7\" ");
  }

  @Test
  void shouldListAllErrorsAtOnce() {
    String text =
        "port x\nhz 5\ninclude /nonexistent\nfoo \033\ncluster-enabled yes\nreplicaof a 1";

    assertThatThrownBy(() -> load(text, "-", "--timeout", "soon"))
        .hasMessageContainingAll("'port x'", "can't open", "'foo ?'", "soon", "in cluster mode")
        .isInstanceOfSatisfying(
            ConfigFileException.class,
            e ->
                assertThat(e.problems())
                    .map(ConfigFileException.Problem::line)
                    .containsExactly(1, 3, 4, 7, 0));
  }

  @Test
  void l7_shouldStopReadingAFileThatIsNotAConfiguration() {
    assertThatThrownBy(() -> load("foo\n".repeat(1000), "-"))
        .hasMessageContainingAll("line 100\n", "was not read")
        .hasMessageNotContaining("line 101");
  }
}
