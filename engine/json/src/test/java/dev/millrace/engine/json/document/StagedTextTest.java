package dev.millrace.engine.json.document;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.json.JsonPlugin;
import dev.millrace.engine.json.text.JsonParser;
import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Strings;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Staging;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a load frees the text of a long document while it reads it. */
class StagedTextTest {
  private static String document(String element) {
    String one = element.replace("$", "x".repeat(1000)) + ",";
    return "[" + one.repeat((int) (2 * Staging.STEP_BYTES / one.length())) + "0]";
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"a\":\"$\"}", "{\"a\": \"$\"}"})
  void theParserShouldFreeStagedInput(String element) {
    assertParsesAndFrees(document(element));
  }

  @Test
  void theParserShouldFreeOneLongStringWithEscapes() {
    String string = "\"" + "line\\n".repeat((int) Staging.STEP_BYTES / 3) + "\"";
    try (Text in = new Text();
        Text out = new Text()) {
      in.append(string);
      Staging.open(in.address(), in.length());
      Strings.canonical(in.address(), in.address() + in.length(), out);
      Staging.close(in.address(), in.length());

      assertThat(
              Memory.equalAscii(
                  out.address(), out.length(), string.getBytes(StandardCharsets.US_ASCII)))
          .isTrue();
      assertThat(in.at(in.length() / 4)).isZero();
    }
  }

  private static void assertParsesAndFrees(String document) {
    try (Text in = new Text();
        Text out = new Text();
        JsonParser parser = new JsonParser(new Numbers(), out)) {
      in.append(document);
      Staging.open(in.address(), in.length());
      parser.parse(in.address(), in.length());
      Staging.close(in.address(), in.length());

      assertThat(Memory.bytes(out.address(), out.length()))
          .isEqualTo(document.replace(" ", "").getBytes(StandardCharsets.US_ASCII));
      assertThat(in.at(in.length() / 4)).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLongDocumentShouldSurviveDumpAndRestore(boolean isOneToken) {
    String document =
        isOneToken
            ? "\"" + "x".repeat((int) (2 * Staging.STEP_BYTES)) + "\""
            : document("{\"a\":\"$\\n\"}");
    try (CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1, new JsonPlugin())) {
      runner.wire("JSON.SET", "k", "$", document);
      String dump = runner.wire("DUMP", "k");
      String payload = dump.substring(dump.indexOf('\n') + 1, dump.length() - 2);

      assertThat(runner.wire("RESTORE", "copy", 0, payload.getBytes(StandardCharsets.ISO_8859_1)))
          .isEqualTo("+OK\r\n");
      assertThat(runner.wire("JSON.GET", "copy").contains(document)).isTrue();
    }
  }
}
