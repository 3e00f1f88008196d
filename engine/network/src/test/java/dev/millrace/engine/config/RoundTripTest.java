package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A value that a directive accepts reads back the same after CONFIG REWRITE. */
class RoundTripTest {
  private static final List<String> ODD_VALUES =
      List.of(
          "",
          " ",
          "a b",
          "it's",
          "\"",
          "'a' 1",
          "a\\",
          "\\x41",
          "#",
          "a\nport 1",
          "\t",
          "\0",
          "\u00ff",
          " 1",
          "yes",
          "no",
          "0",
          "-1",
          "0%",
          "100%",
          "777",
          "auto",
          "1e-300",
          "1 0",
          "-2000 0 2000",
          "KEA",
          "nosave now",
          "9223372036854775807 9223372036854775807",
          "pubsub 9223372036854775807 1 9223372036854775807");

  @Test
  void everyAcceptedValueShouldReadBackTheSame() {
    SoftAssertions softly = new SoftAssertions();
    for (Directive directive : new Config().all()) {
      Config config = new Config();
      List<String> values = new ArrayList<>(ODD_VALUES);
      if (directive instanceof NumberDirective number) {
        values.addAll(List.of(Long.toString(number.min()), Long.toUnsignedString(number.max())));
      }
      for (String value : values) {
        String line = directive.name() + " " + ConfigSyntax.quote(value);
        if (loads(config, line)) {
          Config read = new Config();
          softly
              .assertThat(loads(read, new ConfigRewriter(config, List.of(), false).rewritten("")))
              .as(line)
              .isTrue();
          softly
              .assertThat(read.get(List.of(directive.name())))
              .as(line)
              .isEqualTo(config.get(List.of(directive.name())));
        }
      }
    }
    softly.assertAll();
  }

  private static boolean loads(Config config, String text) {
    try {
      new ConfigLoader(config, "test").load(text);
      return true;
    } catch (ConfigFileException refused) {
      return false;
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ".", "..", "a\0"})
  void aNameThatNoFileCanHaveShouldBeRefused(String name) {
    assertThatThrownBy(() -> new Config().set(List.of("dbfilename", name), true))
        .hasMessageContaining("not a valid file name");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "appendonly yes", "save 3600 1 300 100 60 10000", "save 9 1", "save ''"})
  void aRewriteShouldNotChangeWhichDirectivesAreSet(String line) {
    Config config = new Config();
    assertThat(loads(config, line)).isTrue();
    // The line is in the file, or was an option.
    for (String file : List.of(line, "")) {
      assertThat(explicitOf(afterRewrite(config, file))).isEqualTo(explicitOf(config));
    }
  }

  @Test
  void anIncludedFileShouldNotChangeWhatWasRewritten(@TempDir Path directory) throws Exception {
    String file =
        "include " + Files.writeString(directory.resolve("a.conf"), "hz 5\nmasterauth a\nsave 9 1");
    Config config = new Config();
    assertThat(loads(config, file)).isTrue();
    config.set(List.of("hz", "10", "masterauth", ""), false);

    assertThat(explicitOf(afterRewrite(config, file))).isEqualTo(explicitOf(config));
  }

  @Test
  void aPasswordOfAnIncludedFileShouldStayThere(@TempDir Path directory) throws Exception {
    String file =
        "include "
            + Files.writeString(directory.resolve("a.conf"), "requirepass s3cr\nmasterauth s3cr");
    Config config = new Config();
    assertThat(loads(config, file)).isTrue();

    assertThat(new ConfigRewriter(config, List.of(), false).rewritten(file)).doesNotContain("s3cr");
  }

  private static Config afterRewrite(Config config, String file) {
    Config read = new Config();
    assertThat(loads(read, new ConfigRewriter(config, List.of(), false).rewritten(file))).isTrue();
    return read;
  }

  private static List<String> explicitOf(Config config) {
    return config.all().stream()
        .filter(Directive::isExplicit)
        .map(each -> each.name() + " " + each.text())
        .toList();
  }
}
