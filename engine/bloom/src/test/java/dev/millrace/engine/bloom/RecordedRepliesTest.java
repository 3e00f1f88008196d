package dev.millrace.engine.bloom;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares replies and payloads with those that Redis 8.8.0 gave with its module. Each line of a
 * recording has a command, {@code =>} and the lines of the reply. Words are percent-encoded, with a
 * tilde for a space.
 */
class RecordedRepliesTest {
  @ParameterizedTest
  @ValueSource(strings = {"bf", "cf", "cms", "topk", "tdigest"})
  void shouldReplyAsRedisDid(String recording) throws IOException {
    try (Store store = new Store();
        InputStream file = getClass().getResourceAsStream(recording + ".txt")) {
      for (String line :
          new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.US_ASCII)
              .split("\n+", 0)) {
        String[] sides = line.split(" => ", -1);
        List<String> command = words(sides[0]);
        switch (command.getFirst()) {
          case "HELLO" -> store.runner.client().protocol(Integer.parseInt(command.getLast()));
          case "DUMP" -> {
            // Payloads may be compressed differently, so restore that of Redis and dump it again.
            assertThat(
                    store.runner.wire(
                        "RESTORE", "recorded", 0, bytes(words(sides[1]).getFirst()), "REPLACE"))
                .startsWith("+OK");
            assertThat(store.dump(command.getLast())).as(line).isEqualTo(store.dump("recorded"));
          }
          default ->
              assertThat(
                      store.runner.wire(command.stream().map(RecordedRepliesTest::bytes).toArray()))
                  .as(line)
                  .isEqualTo(String.join("\r\n", words(sides[1])) + "\r\n");
        }
      }
    }
  }

  private static List<String> words(String text) {
    return Stream.of(text.split(" ", -1))
        .map(word ->
            URLDecoder.decode(
                word.replace("+", "%2B").replace('~', ' '), StandardCharsets.ISO_8859_1))
        .toList();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }
}
