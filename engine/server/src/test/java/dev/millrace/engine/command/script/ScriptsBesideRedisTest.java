package dev.millrace.engine.command.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.SideBySide;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs several hundred scripts and scripting commands on Millrace and a real Redis. Replies must be
 * byte-identical in both RESP2 and RESP3.
 */
@Tag("server")
class ScriptsBesideRedisTest {
  private static final int RESP2 = 0;
  private static final int RESP3 = 1;

  /**
   * Reads the non-blank lines of a test resource. Each line is a Lua script, or a complete command
   * if the line starts with '!'.
   */
  private static List<String> lines(String name) throws IOException {
    try (InputStream in =
        Objects.requireNonNull(
            ScriptsBesideRedisTest.class.getResourceAsStream("/scripts/" + name))) {
      String all = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
      return all.lines().filter(line -> !line.isBlank()).toList();
    }
  }

  private static Object[] command(String line) {
    if (!line.startsWith("!")) {
      return new Object[] {"EVAL", line, "0"};
    }
    List<Object> words = new ArrayList<>();
    for (String word : words(line.substring(1))) {
      words.add(word.replace("\\n", "\n"));
    }
    return words.toArray();
  }

  /** Splits a line at spaces, except inside double quotes. */
  private static List<String> words(String line) {
    List<String> words = new ArrayList<>();
    StringBuilder word = new StringBuilder();
    boolean quoted = false;
    boolean any = false;
    for (char c : line.toCharArray()) {
      if (c == '"') {
        quoted = !quoted;
        any = true;
      } else if (c == ' ' && !quoted) {
        if (any) {
          words.add(word.toString());
          word.setLength(0);
          any = false;
        }
      } else {
        word.append(c);
        any = true;
      }
    }
    if (any) {
      words.add(word.toString());
    }
    return words;
  }

  private static void compare(String file) throws IOException, InterruptedException {
    List<String> script = lines(file);
    List<String> differences = new ArrayList<>();
    Thread thread =
        Thread.ofPlatform()
            .stackSize(ScriptEngine.STACK_BYTES)
            .uncaughtExceptionHandler((which, failure) -> differences.add(failure.toString()))
            .start(() -> compare(file, script, differences));
    thread.join();
    assertThat(differences).isEmpty();
  }

  private static void compare(String file, List<String> script, List<String> differences) {
    try (SideBySide both = new SideBySide(file, 1, 2)) {
      for (int client : new int[] {RESP2, RESP3}) {
        for (String line : script) {
          Object[] command = command(line);
          String ours = both.ourReply(client, command);
          String theirs = both.theirReply(client, command);
          // Ignore the order in a FUNCTION LIST reply, because Redis does not specify it.
          boolean anyOrder = line.startsWith("!FUNCTION LIST");
          if (anyOrder ? !sorted(ours).equals(sorted(theirs)) : !ours.equals(theirs)) {
            differences.add(
                "RESP%d %s%n   ours %s%n theirs %s"
                    .formatted(client + 2, line, ours.strip(), theirs.strip()));
          }
        }
      }
    }
  }

  private static List<String> sorted(String reply) {
    return reply.lines().sorted().toList();
  }

  @Test
  @Tag("quick")
  void shouldAnswerScriptsAsRedisDoes() throws Exception {
    compare("evaluate.txt");
  }

  @Test
  @Tag("quick")
  void scriptsShouldMatchRedisForEveryDataType() throws Exception {
    compare("types.txt");
  }

  /** Not quick, because conda-forge's Redis 7.0 lacks the security fixes of Debian's. */
  @Test
  void theSandboxShouldBeAsStrictAsThatOfRedis() throws Exception {
    compare("sandbox.txt");
  }

  @Test
  void functionCommandsShouldReplyAsInRedis() throws Exception {
    compare("functions.txt");
  }

  @Test
  void shouldOfferTheLibrariesThatRedisOffers() throws Exception {
    compare("libraries.txt");
  }
}
