package dev.millrace.tools.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.combinations.Server;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The prose of HELP, COMMAND DOCS and the doctors is our own. Syntax lines are the protocol, and
 * may equal those of stock servers.
 */
@Tag("server")
@Timeout(180)
class OwnTextsTest {
  /** So many equal words in a row do not come from the subject alone. */
  private static final int RUN = 7;

  private static final Pattern WORD = Pattern.compile("[a-z0-9']+");

  @TempDir Path root;

  @Test
  void noDescriptionShouldRepeatThatOfAStockServer() throws Exception {
    Set<List<String>> theirs = new HashSet<>();
    for (Product stock : List.of(Product.REDIS_7, Product.REDIS_8, Product.VALKEY_9)) {
      textsOf(stock).forEach(text -> theirs.addAll(phrases(text)));
    }
    assertThat(textsOf(Product.OURS))
        .hasSizeGreaterThan(600)
        .filteredOn(text -> phrases(text).stream().anyMatch(theirs::contains))
        .isEmpty();
  }

  /** The runs of words in a text, or all of it if it is shorter than a run. */
  private static List<List<String>> phrases(String text) {
    List<String> words =
        WORD.matcher(text.toLowerCase(Locale.ROOT)).results().map(MatchResult::group).toList();
    List<List<String>> phrases = new ArrayList<>();
    for (int end = Math.min(RUN, words.size()); end <= words.size(); end++) {
      phrases.add(words.subList(Math.max(0, end - RUN), end));
    }
    return phrases;
  }

  private List<String> textsOf(Product product) throws Exception {
    String directives =
        "enable-debug-command yes\ncluster-enabled yes\ncluster-port " + ServerProcess.freePort();
    List<String> texts = new ArrayList<>();
    try (Instances instances = new Instances(root);
        RespClient node =
            RespClient.connect(instances.start(product, Server.Role.NODE, directives).port);
        RespClient sentinel =
            RespClient.connect(instances.start(product, Server.Role.SENTINEL, "").port)) {
      addDocs(list(node, "COMMAND", "DOCS"), node, texts);
      addDocs(list(sentinel, "COMMAND", "DOCS"), sentinel, texts);
      texts.add(node.text("MEMORY", "DOCTOR"));
      texts.add(node.text("LATENCY", "DOCTOR"));
      node.call("CONFIG", "SET", "latency-monitor-threshold", "1");
      node.call("DEBUG", "SLEEP", "0.01");
      texts.add(node.text("LATENCY", "DOCTOR"));
    }
    return texts;
  }

  private static List<?> list(RespClient server, String command, String subcommand) {
    return (List<?>) Objects.requireNonNull(server.call(command, subcommand));
  }

  private static void addDocs(List<?> docs, RespClient server, List<String> texts) {
    for (int i = 0; i < docs.size(); i += 2) {
      String name = RespClient.render(docs.get(i));
      if (name.equals("debug") || name.endsWith("|help")) {
        addHelp(list(server, name.replace("|help", ""), "HELP"), texts);
      }
      List<?> fields = (List<?>) docs.get(i + 1);
      for (int field = 0; field < fields.size(); field += 2) {
        switch (RespClient.render(fields.get(field))) {
          case "summary" -> texts.add(RespClient.render(fields.get(field + 1)));
          case "subcommands" -> addDocs((List<?>) fields.get(field + 1), server, texts);
          default -> {}
        }
      }
    }
  }

  /** Adds the indented lines under each syntax line as one text. */
  private static void addHelp(List<?> lines, List<String> texts) {
    String help = String.join("\n", lines.stream().map(RespClient::render).toList());
    Pattern.compile("(?m)(^ .*\n?)+").matcher(help).results().forEach(r -> texts.add(r.group()));
  }
}
