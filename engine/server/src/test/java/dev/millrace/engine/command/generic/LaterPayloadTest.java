package dev.millrace.engine.command.generic;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.snapshot.Crc64;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

  private byte[] bulk(Object... command) {
    String reply = runner.wire(command);
    return reply.substring(reply.indexOf('\n') + 1, reply.length() - 2).getBytes(ISO_8859_1);
  }

  private static byte[] withFooter(byte[] payload, int version, boolean hasChecksum) {
    int end = payload.length - Long.BYTES;
    ByteBuffer copy = ByteBuffer.wrap(payload.clone()).order(ByteOrder.LITTLE_ENDIAN);
    copy.putShort(end - Short.BYTES, (short) version);
    return copy.putLong(end, hasChecksum ? Crc64.update(Crc64.EMPTY, copy.array(), 0, end) : 0)
        .array();
  }

  @ParameterizedTest
  @CsvSource({"10,false", "14,false", "16,true", "17,true", "79,true", "81,true", "300,true"})
  void anyFooterShouldBeAcceptedAndReplacedForReplicas(int version, boolean hasChecksum) {
    runner.wire("HSET", "h", "a", 1);
    runner.wire("FUNCTION", "LOAD", "#!lua name=a\nredis.register_function('f', function() end)");
    byte[] hash = bulk("DUMP", "h");
    byte[] functions = bulk("FUNCTION", "DUMP");

    runner.wire("RESTORE", "k", 0, withFooter(hash, version, hasChecksum));
    runner.wire("FUNCTION", "RESTORE", withFooter(functions, version, hasChecksum), "FLUSH");

    assertThat(runner.takeStreamArguments())
        .endsWith(
            List.of("0", "RESTORE", "k", "0", new String(hash, ISO_8859_1)),
            List.of("0", "FUNCTION", "RESTORE", new String(functions, ISO_8859_1), "FLUSH"));
  }

  @Test
  void asRedis70APayloadWithoutAChecksumShouldBeTakenOnlyFromAMaster() {
    byte[] payload = withFooter(STREAM, 14, false);
    try (CommandRunner old = new CommandRunner(RedisVersion.V7_0, 1)) {
      assertThat(old.wire("RESTORE", "s", 0, payload)).contains("checksum are wrong");
      old.client().masterOrInternal(true);
      assertThat(old.wire("RESTORE", "s", 0, payload)).isEqualTo("+OK\r\n");
      payload[1 + STREAM.length / 2]++;
      assertThat(old.wire("RESTORE", "t", 0, payload)).startsWith("-ERR Bad data format");
    }
  }

  @Test
  void shouldNotAddAbsttlForAKeyWithoutExpiry() {
    runner.wire("RESTORE", "s", 0, STREAM, "REPLACE");

    List<String> effect = runner.takeStreamArguments().getLast();
    assertThat(effect).endsWith("s", "0", effect.get(4), "REPLACE");
    assertThat((int) effect.get(4).charAt(0)).as("the stream type of Redis 7.0").isEqualTo(19);
  }

  @Test
  void expiringFieldsShouldBePropagatedInAFormThatRedisAndValkeyRead() {
    long at = runner.nowMillis() + 1000;
    runner.wire("HSET", "h", "kept", 1, "due", 2, "past", 3);
    runner.wire("HPEXPIREAT", "h", at + 5000, "FIELDS", 1, "due");
    runner.wire("HPEXPIREAT", "h", at, "FIELDS", 1, "past");
    byte[] payload = bulk("DUMP", "h");
    runner.advanceMillis(2000);
    runner.takeStream();

    runner.wire("RESTORE", "k", 9000, payload);

    List<List<String>> effects = runner.takeStreamArguments();
    assertThat(effects.stream().map(effect -> effect.get(1)))
        .containsExactly("MULTI", "RESTORE", "HPEXPIREAT", "HPEXPIREAT", "EXEC");
    assertThat((int) effects.get(1).get(4).charAt(0)).as("a plain hash").isEqualTo(4);
    try (CommandRunner copy = new CommandRunner(RedisVersion.V8_8, 1)) {
      copy.setMillis(runner.nowMillis());
      for (List<String> effect : effects) {
        copy.wire(effect.stream().skip(1).map(word -> word.getBytes(ISO_8859_1)).toArray());
      }
      assertThat(copy.wire("HPEXPIRETIME", "k", "FIELDS", 3, "kept", "due", "past"))
          .isEqualTo("*3\r\n:-1\r\n:" + (at + 5000) + "\r\n:-2\r\n");
      assertThat(copy.wire("PTTL", "k")).isEqualTo(":9000\r\n");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"SET", "RPUSH", "SADD"})
  void aStringShouldNotExpandBeyondTheLimitUnlessAMasterSentIt(String command) {
    runner.wire(command, "k", "x".repeat(100_000));
    byte[] payload = bulk("DUMP", "k");

    runner.valueBytesMax(100_000);
    assertThat(runner.wire("RESTORE", "fits", 0, payload)).isEqualTo("+OK\r\n");
    runner.valueBytesMax(99_000);
    assertThat(runner.wire("RESTORE", "k", 0, payload, "REPLACE")).contains("proto-max-bulk-len");
    assertThat(runner.wire("EXISTS", "k")).isEqualTo(":1\r\n");
    runner.client().masterOrInternal(true);
    assertThat(runner.wire("RESTORE", "replicated", 0, payload)).isEqualTo("+OK\r\n");
  }
}
