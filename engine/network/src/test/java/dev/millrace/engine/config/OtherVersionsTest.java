package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests configuration files written for other Redis versions or for Valkey. */
class OtherVersionsTest {
  private final Config config = new Config();
  private final ConfigLoader loader = new ConfigLoader(config, "Millrace");

  @Test
  void shouldAcceptNewerDirectivesAndReportTheIgnoredOnes() throws Exception {
    loader.load(
        """
        locale-collate ""
        set-max-listpack-entries 128
        set-max-listpack-value 64
        lookahead 16
        dual-channel-replication-enabled no
        commandlog-execution-slower-than 77
        commandlog-request-larger-than 4096
        """);

    assertThat(config.notices())
        .containsExactly(
            "Ignoring directives that have no effect in Millrace: locale-collate, lookahead");
    assertThat(config.server.commandlogRequestLargerThan.value()).isEqualTo(4096);
    assertThat(config.replication.replRdbChannel.value()).isFalse();
    assertThat(config.server.slowlogLogSlowerThan.value()).isEqualTo(77);
  }

  @Test
  void aProtectedClusterBusShouldRequireTls() throws Exception {
    loader.load("cluster-bus-port-protected-mode yes\n");
    assertThatThrownBy(() -> loader.load("cluster-enabled yes\n"))
        .hasMessageContaining("set tls-cluster yes");

    loader.load("tls-cluster yes\n");
    assertThatThrownBy(() -> config.set(List.of("tls-cluster", "no"), false))
        .hasMessageContaining("cluster-bus-port-protected-mode");
    assertThat(config.tls.cluster.value()).isTrue();
  }

  @Test
  void shouldIgnoreDeprecatedDirectivesAsRedisDoes() throws Exception {
    loader.load("lua-replicate-commands yes\nlist-max-ziplist-entries 5\n");

    assertThat(config.notices()).isEmpty();
    assertThatThrownBy(() -> loader.load("lua-replicate-commands\n"))
        .hasMessageContaining("Bad directive");
  }

  @Test
  void shouldSuggestAnAlternativeToAofTimestampEnabled() throws Exception {
    loader.load("aof-timestamp-enabled no\n");
    assertThat(config.notices()).isEmpty();

    loader.load("aof-timestamp-enabled yes\n");
    assertThat(config.notices())
        .singleElement()
        .asString()
        .contains("aof-timestamp-enabled", "millrace aof truncate DIR --time");
  }

  @Test
  void anUnsupportedValueShouldBeReplacedByTheClosestSupportedValue() throws Exception {
    loader.load("repl-diskless-load flushdb\nmaxmemory-policy allkeys-lrm\nprimaryauth secret\n");

    assertThat(config.replication.replDisklessLoad.text()).isEqualTo("disabled");
    assertThat(config.memory.maxmemoryPolicy.text()).isEqualTo("allkeys-lrm");
    assertThat(config.replication.masterauth.value()).isEqualTo("secret");
    assertThat(config.notices())
        .containsExactly("repl-diskless-load flushdb is treated as disabled");
  }

  @ParameterizedTest
  @CsvSource({
    "repl-compression, 0, no",
    "repl-compression, 1, zstd",
    "repl-compression, 22, zstd",
    "repl-compression, LZ4, zstd",
    "rdbcompression, lzf, yes",
    "rdbcompression, zstd, yes",
    "cluster-slave-no-failover, if-empty, no"
  })
  void theValuesOfTheLatestReleasesShouldBeMapped(String name, String value, String nearest)
      throws Exception {
    loader.load(
        "off-cpu-tracking yes\nrepl-throttling-enabled no\ntls-groups \"\"\n" + name + " " + value);

    assertThat(config.get(List.of(name))).containsEntry(name, nearest);
  }

  @ParameterizedTest
  @CsvSource({
    "repl-compression 23, must be one of", "repl-throtling-enabled no, Bad directive",
    "json-auto-create-deep-paths yes, does not support", "role reader +get, ACL roles"
  })
  void aTypoOrAMissingFeatureShouldStopAStart(String line, String error) {
    assertThatThrownBy(() -> loader.load(line)).hasMessageContaining(error);
  }

  @Test
  void shouldRejectDirectivesThatAreUnsafeToIgnore() throws Exception {
    loader.load("tls-auth-clients-user off\npreload-file \"\"\n");

    assertThatThrownBy(() -> loader.load("tls-auth-clients-user CN\n"))
        .hasMessageContaining("Millrace does not support this directive");
  }

  @Test
  void configRewriteShouldNotAddClusterDirectivesWhenVotersAreConfigured(@TempDir Path directory)
      throws Exception {
    Path file = Files.writeString(directory.resolve("r.conf"), "consensus-voters 127.0.0.1:1\n");
    loader.load(Files.readString(file));
    assertThat(
            config.consensus.applyConstraints(
                config.replication, config.persistence, config.cluster))
        .isNull();

    new ConfigRewriter(config, List.of(), false).write(file);

    assertThat(file).content().doesNotContain("cluster-");
  }

  @Test
  void configRewriteShouldKeepIgnoredDirectivesAndReplaceAliases(@TempDir Path directory)
      throws Exception {
    Path file =
        Files.writeString(directory.resolve("r.conf"), "locale-collate \"\"\nprimaryauth old\n");
    loader.load(Files.readString(file));
    config.set(List.of("masterauth", "new"), false);

    new ConfigRewriter(config, List.of(), false).write(file);

    assertThat(file)
        .content()
        .startsWith("locale-collate \"\"\nmasterauth \"new\"\n")
        .doesNotContain("primaryauth");
  }
}
