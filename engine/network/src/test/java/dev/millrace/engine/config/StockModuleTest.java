package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StockModuleTest {
  private static Config load(String text) throws ConfigFileException {
    Config config =
        new Config(
            Mode.STANDALONE,
            declare -> {
              declare.text("ts-compaction-policy", "");
              declare.text("ts-encoding", "compressed");
              declare.integer("bf-initial-size", 100, 1, 1000);
              declare.integer("cf-max-expansions", 32, 1, 1000);
            });
    new ConfigLoader(config, "test").load(text);
    return config;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/usr/lib/redis/modules/rejson.so",
        "librejson.so",
        "libjson.so",
        "./libvalkey_bloom.so",
        "redisbloom-2.6.12.so",
        "redistimeseries.Linux-x86_64.1.10.4.so"
      })
  void aBuiltInModuleShouldBeAccepted(String file) throws Exception {
    assertThat(load("loadmodule " + file).warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "redisearch.so",
        "libsearch.so",
        "rediscompat.so",
        "redisgears.so",
        "libvalkey_ldap.so"
      })
  void anotherStockModuleShouldGetAWarning(String file) throws Exception {
    Config config =
        load("loadmodule /json/" + file + " NOGC\nsearch-timeout 5\nsearch.reader-threads 2");

    assertThat(config.warnings()).singleElement().asString().contains(file, "is ignored");
    assertThat(config.notices()).singleElement().asString().contains("search-timeout");
  }

  @Test
  void argumentsShouldSetTheDirectivesThatHaveNoLine() throws Exception {
    Config config =
        load(
            """
            bf.bloom-capacity 5
            loadmodule redisbloom.so INITIAL_SIZE 6 CF_MAX_EXPANSIONS 7
            loadmodule redistimeseries.so OSS_GLOBAL_PASSWORD secret chunk_type uncompressed
            """);

    assertThat(config.get(List.of("?f-*", "ts-encoding")).values())
        .containsExactly("5", "7", "uncompressed");
    assertThat(config.warnings())
        .singleElement()
        .asString()
        .contains("OSS_GLOBAL_PASSWORD")
        .doesNotContain("secret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "jsonschema.so", "redisbloom.so INITIAL_SIZE", "redisbloom.so INITIAL_SIZE 0"})
  void anUnknownModuleOrAnInvalidArgumentShouldBeRefused(String arguments) {
    assertThatThrownBy(() -> load("loadmodule " + arguments))
        .isInstanceOf(ConfigFileException.class);
  }

  @Test
  void anArgumentShouldNotUndoARewrittenValue() throws Exception {
    String file = "loadmodule redistimeseries.so COMPACTION_POLICY max:1m:1h";
    Config config = load(file);
    config.set(List.of("ts-compaction-policy", ""), false);
    for (int restart = 0; restart < 2; restart++) {
      file = new ConfigRewriter(config, List.of(), false).rewritten(file);
      config = load(file);
      assertThat(config.get(List.of("ts-compaction-policy"))).containsValue("");
    }
  }
}
