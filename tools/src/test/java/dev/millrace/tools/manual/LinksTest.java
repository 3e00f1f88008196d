package dev.millrace.tools.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that whatever names a page or a section of the manual leads to it. */
class LinksTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern LINK = Pattern.compile("]\\((?!\\w+:)([^)#]*)#?([^)]*)\\)");
  private static final Pattern PICTURE = Pattern.compile("\\b(?:src|srcset)=\"([^\"]*)\"");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");

  /** A path in a message or a comment, after the title of a section if it names one. */
  private static final Pattern MENTION =
      Pattern.compile("(?:\\\\?\"([^\"\\\\\n]+)\\\\?\" in )?\\b(docs/[\\w/.-]+\\.md)");

  @Test
  void everyLinkLeadsToAFileAndItsHeading() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : files(".*\\.md")) {
      String prose = withoutBlocks(page).replaceAll("`[^`\n]*`", "");
      for (MatchResult link : LINK.matcher(prose).results().toList()) {
        Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
        if (!leadsTo(target, link.group(2))) {
          broken.add(ROOT.relativize(page) + " " + link.group());
        }
      }
      for (MatchResult picture : PICTURE.matcher(prose).results().toList()) {
        if (!Files.exists(page.resolveSibling(picture.group(1)))) {
          broken.add(ROOT.relativize(page) + " " + picture.group());
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void messagesAlertsPackagesAndCommentsNameExistingPagesAndSections() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path file : files("[^.]*|.*\\.(java|ya?ml|tpl|txt|sh|xml|flags|js|html|1)")) {
      String text = Files.readString(file, StandardCharsets.ISO_8859_1);
      if (!text.contains("docs/")) {
        continue;
      }
      for (MatchResult mention : MENTION.matcher(text).results().toList()) {
        String section = mention.group(1) == null ? "" : anchorOf(mention.group(1));
        if (!leadsTo(ROOT.resolve(mention.group(2)), section)) {
          broken.add(ROOT.relativize(file) + ": " + mention.group());
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void theIndexListsEveryPageOfTheGuideAndTheReference() throws IOException {
    Path docs = ROOT.resolve("docs");
    List<String> pages =
        files(".*\\.md").stream()
            .map(page -> docs.relativize(page).toString())
            .filter(page -> page.matches("(reference/)?[a-z-]+\\.md"))
            .toList();
    assertThat(LINK.matcher(withoutBlocks(docs.resolve("README.md"))).results())
        .map(link -> link.group(1))
        .containsAll(pages);
  }

  private static boolean leadsTo(Path target, String anchor) throws IOException {
    return Files.exists(target)
        && (anchor.isEmpty()
            || HEADING
                .matcher(withoutBlocks(target))
                .results()
                .anyMatch(heading -> anchorOf(heading.group(1)).equals(anchor)));
  }

  /** As GitHub derives it. */
  private static String anchorOf(String heading) {
    return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
  }

  private static String withoutBlocks(Path page) throws IOException {
    return Files.readString(page).replaceAll("(?s)```.*?```", "");
  }

  /** Other modules are built meanwhile, so the walk must not enter their output. */
  private static List<Path> files(String names) throws IOException {
    List<Path> found = new ArrayList<>();
    collect(ROOT, Pattern.compile(names), found);
    assertThat(found).isNotEmpty();
    return found;
  }

  private static void collect(Path directory, Pattern names, List<Path> found) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.sorted().toList()) {
        String name = entry.getFileName().toString();
        if (Files.isDirectory(entry) && !name.matches("target|node_modules|\\..*")) {
          collect(entry, names, found);
        } else if (Files.isRegularFile(entry) && names.matcher(name).matches()) {
          found.add(entry);
        }
      }
    }
  }
}
