package dev.millrace.tools.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.RequestWriter;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class KeyTextTest {
  private static final String ALPHABET = "\\\\\\xx0fnt\"\n\t \0\u00ff'";

  @Test
  void printedKeyNamesShouldParseBackToTheOriginalBytes() {
    SplittableRandom random = new SplittableRandom(5);
    for (int round = 0; round < 5000; round++) {
      StringBuilder text = new StringBuilder();
      random
          .ints(random.nextInt(1, 8), 0, ALPHABET.length())
          .forEach(i -> text.append(ALPHABET.charAt(i)));
      byte[] name = text.toString().getBytes(StandardCharsets.ISO_8859_1);
      assertThat(KeyText.parse(KeyText.of(name))).isEqualTo(name);
      assertThat(KeyText.candidates(KeyText.of(name))).contains(name);

      StreamCursor command =
          new StreamCursor(
              MemorySegment.ofArray(
                  RequestWriter.encode(StandardCharsets.ISO_8859_1, List.of(text.toString()))));
      assertThat(command.next()).isTrue();
      String printed = CommandTextTest.printed(command, true);
      // Strip the quotes, as a shell would.
      String unquoted =
          printed.startsWith("\"") ? printed.substring(1, printed.length() - 1) : printed;
      assertThat(KeyText.candidates(unquoted)).as(printed).contains(name);
      if (printed.contains("\\")) {
        assertThat(KeyText.candidates(printed)).as(printed).contains(name);
      }
    }
  }

  @Test
  void shouldTreatBackslashesLiterallyWhenThereIsNoHexEscape() {
    assertThat(KeyText.parse("App\\tmp")).asString(StandardCharsets.UTF_8).isEqualTo("App\\tmp");
  }
}
