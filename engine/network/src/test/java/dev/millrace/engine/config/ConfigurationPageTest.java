package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks {@code docs/reference/configuration.md} against the declared directives. */
class ConfigurationPageTest {
  private static final Path PAGE = Path.of("..", "..", "docs", "reference", "configuration.md");
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| \\**`([a-z0-9_-]+)`\\**( †)? \\| `([^`]*)` \\| [^|]+ \\|$");

  /** One directive's table row in the configuration docs. */
  private record Row(boolean immutable, String defaultText) {}

  private static TreeMap<String, Row> rows() throws IOException {
    TreeMap<String, Row> rows = new TreeMap<>();
    Matcher matcher = ROW.matcher(Files.readString(PAGE));
    while (matcher.find()) {
      Row row = new Row(matcher.group(2) != null, matcher.group(3));
      assertThat(rows.put(matcher.group(1), row)).as("%s stands twice", matcher.group(1)).isNull();
    }
    return rows;
  }

  @Test
  void theDocsShouldListTheDirectivesWithoutEffect() throws IOException {
    String page = Files.readString(PAGE);
    assertThat(
            ROW.matcher(page.substring(page.indexOf("## Without effect")))
                .results()
                .map(row -> row.group(1)))
        .containsExactlyInAnyOrderElementsOf(WithoutEffect.NAMES);
  }

  @Test
  void theDocsShouldListEveryVisibleDirective() throws IOException {
    List<String> shown =
        new Config()
            .all().stream().filter(each -> !each.isHidden()).map(Directive::name).sorted().toList();
    assertThat(rows().keySet()).containsExactlyElementsOf(shown);
  }

  @Test
  void shouldDocumentDefaultsAndImmutableDirectives() throws Exception {
    TreeMap<String, Row> rows = rows();
    for (Directive directive : new Config().all()) {
      Row row = rows.get(directive.name());
      if (row != null) {
        String text = row.defaultText().equals("\"\"") ? "" : row.defaultText();
        directive.set(
            directive.takesManyArguments() ? Arrays.asList(text.split(" ")) : List.of(text));
        assertThat(directive.isDefault())
            .as("%s is not %s by default", directive.name(), row.defaultText())
            .isTrue();
        assertThat(row.immutable())
            .as("%s: † when CONFIG SET refuses it", directive.name())
            .isEqualTo(directive.isImmutable());
      }
    }
  }
}
