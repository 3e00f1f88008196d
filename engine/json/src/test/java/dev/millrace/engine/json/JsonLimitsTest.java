package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the documented JSON limits and the memory usage of a document. */
class JsonLimitsTest {
  private final JsonRunner json = new JsonRunner();

  @AfterEach
  void close() {
    json.close();
  }

  private static String nested(int depth) {
    return "[".repeat(depth) + "]".repeat(depth);
  }

  @Test
  void l7_shouldNestUpTo128Deep() {
    assertThat(json.run("JSON.SET", "k", "$", nested(129)))
        .isEqualTo("-ERR recursion limit exceeded at line 1 column 129");
    assertThat(json.run("JSON.SET", "k", "$", nested(128))).isEqualTo("+OK");
    assertThat(json.run("JSON.RESP", "k")).endsWith("*2 +[ *1 +[");
    assertThat(json.run("JSON.ARRAPPEND", "k", "$", nested(127))).isEqualTo("*1 :2");
    String before = json.run("JSON.GET", "k");
    assertThat(json.run("JSON.ARRAPPEND", "k", "$..*", "[]"))
        .isEqualTo("-ERR recursion limit exceeded");
    assertThat(json.run("JSON.GET", "k")).isEqualTo(before);
  }

  @Test
  @Tag("long")
  void l6_shouldRejectAQueryWithExponentialCost() {
    json.run("JSON.SET", "k", "$", "{\"n\":" + nested(60) + "}");
    assertThat(json.run("JSON.GET", "k", "$.n" + "..*".repeat(12) + ".none"))
        .contains("too expensive");
    assertThat(json.run("JSON.GET", "k", "$.n" + "[*,*,*,*]".repeat(11)))
        .contains("more than 1000000 matches");
  }

  @Test
  void l6_shouldMatchRegularExpressionsInBoundedTime() {
    json.run("JSON.SET", "k", "$", "[\"" + "a".repeat(5000) + "\"]");
    assertThat(json.run("JSON.GET", "k", "$[?(@=~'((a{999}){999}){999}')]"))
        .contains("too many repetitions");
    assertThat(json.run("JSON.GET", "k", "$[?(@=~'^(a+)+b')]")).isEqualTo("[]");
  }

  @Test
  void shouldIgnoreCaseInARangeThatCoversOldCyrillicLetters() {
    json.run("JSON.SET", "k", "$", "[\"A\",\"1\"]");
    assertThat(json.run("JSON.GET", "k", "$[?(@=~'(?i)[a-一]')]")).isEqualTo("[\"A\"]");
  }

  @Test
  void l7_shouldRefuseAChangeThatMakesADocumentTooLarge() {
    json.run("JSON.SET", "k", "$", "[" + "0,".repeat(20_000) + "0]");
    assertThat(json.run("JSON.SET", "k", "$[*]", '"' + "x".repeat(30_000) + '"'))
        .contains("512 MB");
    assertThat(json.run("JSON.DEBUG", "MEMORY", "k")).isEqualTo(":40003");
  }

  @Test
  void smallDocumentsShouldBeAsCompactAsStrings() {
    String document =
        IntStream.range(0, 16)
            .mapToObj(i -> "\"field" + i + "\":\"value" + i + "\"")
            .collect(Collectors.joining(",", "{", "}"));
    long empty = json.runner.memory().usedBytes();
    json.run("SET", "s", document);
    long withString = json.runner.memory().usedBytes();
    json.run("JSON.SET", "j", "$", document);
    assertThat(json.runner.memory().usedBytes() - withString)
        .isPositive()
        .isLessThanOrEqualTo(withString - empty);
  }
}
