package dev.millrace.engine.command.generic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests how the server propagates a RESTORE whose payload comes from Redis 8.8. The server must
 * re-encode the payload in a format that older replicas can load.
 */
class LaterPayloadTest {
  /** Redis 8.8.0's DUMP after {@code XADD s 1 a 1} and {@code XCFGSET s IDMP-MAXSIZE 7}. */
  private static final byte[] STREAM =
      HexFormat.of()
          .parseHex(
              "1b0110000000000000000100000000000000001c1c0000000a00010100010101"
                  + "816102000102010001000101010401ff0101000100000001004064070000000e"
                  + "0002f23ba549790043");

  @AutoClose private final CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1);

  @Test
  void restoreShouldPropagateAReencodedPayload() {
    assertThat(runner.wire("RESTORE", "s", 5_000, STREAM)).isEqualTo("+OK\r\n");

    List<String> effect = runner.takeStreamArguments().getLast();
    String payload = effect.get(4);
    assertThat(effect).endsWith("s", String.valueOf(runner.nowMillis() + 5_000), payload, "ABSTTL");
    assertThat(runner.wire("DUMP", "s"))
        .isEqualTo("$" + payload.length() + "\r\n" + payload + "\r\n");
    assertThat(runner.wire("XINFO", "STREAM", "s")).contains("idmp-maxsize\r\n:7\r\n");
  }

  @Test
  void shouldNotAddAbsttlForAKeyWithoutExpiry() {
    runner.wire("RESTORE", "s", 0, STREAM, "REPLACE");

    List<String> effect = runner.takeStreamArguments().getLast();
    assertThat(effect).endsWith("s", "0", effect.get(4), "REPLACE");
    assertThat((int) effect.get(4).charAt(0)).as("the stream type of Redis 7.0").isEqualTo(19);
  }
}
