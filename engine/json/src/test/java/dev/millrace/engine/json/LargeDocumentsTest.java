package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.json.path.JsonDialect;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that the cost of a command grows only linearly with the size of the document. The tests do
 * not measure time: a command that is too expensive exceeds the per-command work limit and fails.
 *
 * <p>Also tests that replication traffic is proportional to the size of the change.
 */
@Tag("slow")
class LargeDocumentsTest {

  private final JsonRunner json = new JsonRunner();
  private final JsonRunner replica = new JsonRunner().following(JsonDialect.UNKNOWN);

  @AfterEach
  void close() {
    json.close();
    replica.close();
  }

  private static String list(int count, IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(","));
  }

  private static String prices(int count, int first) {
    return "{" + list(count, i -> "\"p" + i + "\":" + (first + i)) + "}";
  }

  private long streamBytes(Object... command) {
    assertThat(json.run(command)).doesNotStartWith("-");
    long bytes = replica.applyStreamOf(json);
    assertThat(replica.run("JSON.GET", "k").equals(json.run("JSON.GET", "k"))).isTrue();
    return bytes;
  }

  @Test
  void shouldMinimizeTheReplicationTrafficOfEachChange() {
    String numbers = "[" + list(5000, i -> "10") + "]";
    streamBytes("JSON.SET", "k", "$", "{\"n\":" + numbers + ",\"p\":" + prices(9000, 0) + "}");

    assertThat(streamBytes("JSON.NUMINCRBY", "k", "$.n[*]", 1)).isLessThan(100);
    assertThat(streamBytes("JSON.NUMINCRBY", "k", "$.n[?(@>0)]", 1))
        .isLessThan(numbers.length() + 100);
    assertThat(streamBytes("JSON.DEL", "k", "$.p[?(@<2)]")).isLessThan(200);
    assertThat(streamBytes("JSON.MERGE", "k", "$.p", "{\"p7\":0,\"new\":1}")).isLessThan(200);
  }

  @ParameterizedTest
  @EnumSource(JsonDialect.class)
  void specialCharactersInFieldNamesShouldNotInflateReplicationTraffic(JsonDialect dialect) {
    replica.following(dialect);
    streamBytes("JSON.SET", "k", "$", prices(1000, 0));
    for (String name : List.of("https://example.com/~a", "~", "~1", "a\\\"b", "\\\"é/")) {
      String path = "$[\"" + name + "\"]";
      assertThat(streamBytes("JSON.SET", "k", path, "{\"a\":null}")).isLessThan(350);
      assertThat(streamBytes("JSON.MERGE", "k", path, "{\"/\":1}")).isLessThan(350);
      assertThat(streamBytes("JSON.DEL", "k", path)).isLessThan(100);
    }
  }

  @ParameterizedTest
  @EnumSource(JsonDialect.class)
  void l5_shouldReplicateNamesWithSlashesAndTildes(JsonDialect dialect) {
    replica.following(dialect);
    streamBytes("JSON.SET", "k", "$", "{}");
    streamBytes("JSON.SET", "k", "$['a~1']", 1);
    streamBytes("JSON.SET", "k", "$['a/']", 2);
    streamBytes("JSON.MERGE", "k", "$", "{\"b~1\":1,\"b/\":2}");
    streamBytes("JSON.MERGE", "k", "$", "{\"c/\":1,\"a/\":null,\"d~\":2}");
    streamBytes("JSON.SET", "k", "$['e~1']", "\"millrace:placeholder\"");
  }

  @Test
  void l5_shouldReplicateTheParentObjectIfAJsonPathHasNonPortableEscapes() {
    json.run("JSON.SET", "k", "$", "[" + prices(1000, 0) + "]");
    for (String name : List.of("a\\\\b", "a\\\\", "a\\n", "a\\u0001", "a'\\\"b")) {
      String path = "$[0][\"" + name + "\"]";
      assertThat(propagatedPath(path)).isEqualTo("$[0]");
      assertThat(propagatedPath(path + ".b")).isEqualTo("$[0]");
    }
    assertThat(propagatedPath("$[0].é")).startsWith("$[0][\"");
  }

  private String propagatedPath(String path) {
    json.runner.takeStream();
    json.run("JSON.SET", "k", path, "{}");
    return json.runner.takeStreamArguments().getFirst().get(3);
  }

  @Test
  void shouldGetThousandsOfPaths() {
    json.run("JSON.SET", "k", "$", prices(8000, 0));
    Stream<String> paths = IntStream.range(0, 9000).mapToObj(i -> "p" + i % 8000);

    assertThat(json.run(Stream.concat(Stream.of("JSON.GET", "k"), paths).toArray()))
        .isEqualTo(prices(8000, 0));
  }

  @Test
  void filtersShouldEvaluateAbsolutePathsOnlyOnce() {
    json.run("JSON.SET", "k", "$", "{\"n\":[" + list(9000, Integer::toString) + "],\"limit\":2}");
    json.play(
        "GET k $.n[?(@<$..limit)] -> [0,1]\nSET k limit 1 -> +OK\nGET k $.n[?(@<$..limit)] -> [0]");
  }

  @Test
  @Tag("long")
  void shouldMergeAndCompareLargeObjects() {
    String changed = prices(300_001, 7);
    streamBytes("JSON.SET", "k", "$", "[" + prices(300_000, 0) + "]");

    assertThat(streamBytes("JSON.MERGE", "k", "$[0]", changed)).isLessThan(changed.length() + 100);
    assertThat(json.run("JSON.ARRINDEX", "k", ".", changed)).isEqualTo(":0");
  }

  @Test
  @Tag("long")
  void shouldMatchEveryElementOfALargeArrayInEitherDirection() {
    json.run("JSON.SET", "k", "$", "[" + "1,".repeat(1_100_000) + "2]");
    json.play("CLEAR k $[::-1] -> :1100001");
  }

  @Test
  @Tag("long")
  void shouldReverseAnArrayThatIsTooLargeToIndex() {
    json.run("JSON.SET", "k", "$", "[[1]," + "0,".repeat(8_500_000) + "[2,3,4,5]]");
    json.play("GET k $[::-1][::-2] -> [5,3,1]");
  }
}
