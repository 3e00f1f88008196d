package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.json.text.Cbor;
import dev.millrace.engine.json.text.Numbers;
import dev.millrace.engine.json.text.Text;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.value.ValueFormatException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests JSON parsing and the canonical form that is stored. */
class JsonTextTest {
  private final JsonRunner json = new JsonRunner();

  @AfterEach
  void close() {
    json.close();
  }

  private String stored(Object text) {
    String reply = json.run("JSON.SET", "k", "$", text);
    return reply.equals("+OK") ? json.run("JSON.GET", "k") : reply;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\'',
      textBlock =
          """
          [ 1 , { "a" : [ ] } ]                         | [1,{"a":[]}]
          [1.0,1.10,1e3,-0,0.00001,0.000001,1E16,15e14] | [1.0,1.1,1000.0,-0.0,0.00001,1e-6,1e16,1500000000000000.0]
          [18446744073709551615,18446744073709551616]   | [18446744073709551615,1.8446744073709552e19]
          [-9223372036854775808,1e-999,1.5E-7]          | [-9223372036854775808,0.0,1.5e-7]
          "\\u0041\\/\\ud83d\\ude00\\u001F\\u000a"      | "A/😀\\u001f\\n"
          {"a":1,"b":{"c":1,"c":2},"\\u0061":[3]}       | {"a":[3],"b":{"c":2}}
          [1,]                                          | -ERR expected value at line 1 column 4
          {"a" 1}                                       | -ERR expected `:` at line 1 column 6
          01                                            | -ERR trailing characters at line 1 column 2
          1e999                                         | -ERR number out of range at line 1 column 1
          ["\\ud83d"]                                   | -ERR invalid escape, control character or UTF-8 in a string at line 1 column 3
          [tru                                          | -ERR EOF while parsing a value at line 1 column 5
          """)
  void shouldNormalizeValidJsonAndLocateErrors(String text, String expected) {
    assertThat(stored(text)).isEqualTo(expected);
  }

  @Test
  void shouldRoundTripEveryDoubleInOneCanonicalForm() {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 1000; i++) {
      double value =
          i % 2 == 0
              ? Double.longBitsToDouble(random.nextLong(0x7fefffffffffffffL))
              : random.nextInt(1_000_000) / Math.pow(10, random.nextInt(12));
      String canonical = stored(Double.toString(value));
      assertThat(Double.parseDouble(canonical)).isEqualTo(value);
      assertThat(stored(canonical)).isEqualTo(canonical);
      assertThat(stored("%.17e".formatted(value))).isEqualTo(canonical);
    }
  }

  @Test
  void theFphaOptionShouldRoundAnArrayOnlyIfAllElementsAreNumbers() {
    json.play(
        """
        SET k $ {"v":[0.123456789,1,3.3],"w":[0.123456789,"x"]} FPHA fp16 -> +OK
        GET k -> {"v":[0.1235,1.0,3.3],"w":[0.123456789,"x"]}
        SET k $ [0.123456789] FPHA FP32 -> +OK
        GET k -> [0.12345679]
        SET k $ [1e9] FPHA FP16 -> -ERR value out of range for FP16
        """);
  }

  /**
   * The CBOR input is built from RFC 8949 and RFC 8746, because no sample written by RedisJSON is
   * available.
   */
  @Test
  void shouldReadTheCborOfRedisJson88() throws IOException {
    String cbor =
        "a5"
            + "6161"
            + "84f6f520f93e00"
            + "6162"
            + "d84842ff01"
            + "6163"
            + "d85544cdcc8c3f"
            + "6164"
            + "da0001000042c03f"
            + "620a22"
            + "1bffffffffffffffff";
    assertThat(decoded(HexFormat.of().parseHex(cbor)))
        .isEqualTo(
            "{\"a\":[null,true,-1,1.5],\"b\":[-1,1],\"c\":[1.1],\"d\":[1.5],\"\\n\\\"\":18446744073709551615}");
  }

  private static String decoded(byte[] cbor) throws ValueFormatException {
    try (Region input = new Region(cbor.length);
        Text text = new Text()) {
      Memory.put(input.address(), cbor, 0, cbor.length);
      Cbor.decode(input.address(), cbor.length, new Numbers(), text);
      return new String(Memory.bytes(text.address(), text.length()), StandardCharsets.UTF_8);
    }
  }

  @Test
  @Tag("slow")
  void shouldSurviveFuzzedDocumentsPathsAndCbor() {
    SplittableRandom random = new SplittableRandom(2);
    String document =
        "{\"a\":[1,-2.5e3,\"\\u00e9é\\n\",true,null,{\"a\":{}}],\"b\":\"0123456789\"}";
    int accepted = 0;
    for (int i = 0; i < 2000; i++) {
      String canonical = stored(mutated(document.getBytes(StandardCharsets.UTF_8), random));
      if (!canonical.startsWith("-ERR")) {
        accepted++;
        assertThat(stored(canonical)).isEqualTo(canonical);
      }
      byte[] path =
          mutated(
              "$..a[?(@.a||@>=-1.5&&$['b']=~'1{2}'),1:-1:2,*]".getBytes(StandardCharsets.UTF_8),
              random);
      assertThat(json.run("JSON.GET", "k", path)).matches("(?s)-ERR .*|nil|[^-].*|-\\d.*");

      try {
        assertThat(
                decoded(
                    mutated(
                        HexFormat.of().parseHex("a2616183f6f93e00206162d85544cdcc8c3f"), random)))
            .isNotEmpty();
      } catch (ValueFormatException refused) {
        assertThat(refused).hasMessageContaining("CBOR");
      }
    }
    assertThat(accepted).isGreaterThan(80);
  }

  private static byte[] mutated(byte[] bytes, SplittableRandom random) {
    for (int i = random.nextInt(1, 3); i > 0; i--) {
      bytes[random.nextInt(bytes.length)] =
          random.nextBoolean() ? (byte) random.nextInt() : bytes[random.nextInt(bytes.length)];
    }
    return random.nextInt(8) == 0 ? Arrays.copyOf(bytes, random.nextInt(1, bytes.length)) : bytes;
  }
}
