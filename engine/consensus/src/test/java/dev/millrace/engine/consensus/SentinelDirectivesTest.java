package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SentinelDirectivesTest {
  @ParameterizedTest
  @CsvSource({
    "replica-announced, no",
    "replica-read-only, no",
    "replica-ignore-disk-write-errors, yes",
    "replica-ignore-maxmemory, no",
    "min-replicas-max-lag, 0",
    "repl-keep-replaced-datasets, 1",
    "cluster-replica-no-failover, yes",
    "cluster-replica-validity-factor, 0",
    "cluster-migration-barrier, 2"
  })
  void shouldWarnAboutDirectivesThatHaveNoEffect(String name, String value) throws ConfigException {
    Config config = new Config();
    List<String> warnings = new ArrayList<>();
    SentinelDirectives.watch(config, warnings::add);
    assertThat(warnings).isEmpty();

    config.set(List.of(name, value), false);
    assertThat(warnings).singleElement().asString().startsWith(name + " has no effect");
  }
}
