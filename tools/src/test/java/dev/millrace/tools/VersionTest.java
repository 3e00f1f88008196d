package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the version number is the same everywhere. It is defined in two places: the release
 * packages take it from the Maven build, and the programs take it from {@link Release}.
 */
class VersionTest {
  @ParameterizedTest
  @CsvSource({
    "pom.xml, <version>(.+)</version>",
    "CHANGELOG.md, ## (\\d\\S+)",
    "tools/packages/chart/Chart.yaml, version: (.+)",
    "tools/packages/chart/Chart.yaml, appVersion: (.+)",
    "docs/reference/java.md, <version>(.+)</version>",
    "docs/install.md, millrace:(\\d\\S+)"
  })
  void pomChartAndDocsShouldMatchTheServerVersion(String file, String version) throws IOException {
    String text = Files.readString(Path.of("..", file));

    assertThat(Pattern.compile(version).matcher(text).results().map(match -> match.group(1)))
        .startsWith(Release.MILLRACE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--version", "demo --version", "aof verify -V", "backup status -V"})
  void theToolsShouldPrintTheServersVersion(String arguments) {
    CommandLineRun run = CommandLineRun.of((Object[]) arguments.split(" "));

    assertThat(run.status()).isZero();
    assertThat(run.lines()).containsExactly("Millrace " + Release.MILLRACE);
  }
}
