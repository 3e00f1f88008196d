package dev.millrace.engine.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class NeutralCommandsTest {
  private static final String PING = command("PING");

  private static String command(String... words) {
    StringBuilder text = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    return text.toString();
  }

  private static boolean areNeutral(String commands) {
    byte[] bytes = commands.getBytes(StandardCharsets.US_ASCII);
    try (Region region = new Region(bytes.length)) {
      Memory.put(region.address(), bytes, 0, bytes.length);
      return NeutralCommands.areAll(region.address(), bytes.length);
    }
  }

  @Test
  void pingsAndMessagesChangeNothingEvenInATransaction() {
    String messages = command("publish", "c", command("DEL", "k")) + command("SPUBLISH", "c", "");

    assertThat(areNeutral(PING + command("REPLCONF", "GETACK", "*"))).isTrue();
    assertThat(areNeutral(command("SELECT", "0") + command("MULTI") + messages + command("EXEC")))
        .isTrue();
  }

  @Test
  void aWriteIsFoundWhereverItIsAndWhateverItContains() {
    assertThat(areNeutral(PING + command("DEL", PING))).isFalse();
    assertThat(areNeutral(command("FLUSHALL") + PING)).isFalse();
    assertThat(areNeutral(command("PINGS"))).isFalse();
  }

  @Test
  void whatIsNotAWholeCommandCountsAsAWrite() {
    String message = command("PUBLISH", "channel", "a longer message");
    for (int length = 1; length < message.length(); length++) {
      assertThat(areNeutral(message.substring(0, length))).as("%d bytes", length).isFalse();
    }
    assertThat(areNeutral("*1\r\n$99999999999999999999\r\nPING\r\n")).isFalse();
  }
}
