package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.json.path.JsonDialect;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests commands that behave differently in RedisJSON and valkey-json. The expected valkey-json
 * results come from the real module.
 */
@Tag("slow")
class JsonDialectsTest {

  private static JsonRunner holding(String document) {
    JsonRunner json = new JsonRunner();
    json.run("JSON.SET", "k", "$", document);
    json.runner.takeStream();
    return json;
  }

  private static String run(JsonRunner json, String command) {
    return json.run((Object[]) ("JSON." + command).split(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {"a":1} | DEL k $.a | nil | {}
          [{"r":"a"},{"r":"b"},{},{"r":1}] | DEL k $[?(@.r!="a")] | [{"r":"a"}] | [{"r":"a"},{},{"r":1}]
          [{"":1}] | DEL k $[0][?(@==1)] | [{}] | []
          [null,1] | DEL k $[?(@<=null)] | [1] | [null,1]
          {"o":{"n":1},"p":2} | DEL k $.o[?(@.n==1)] | {"o":{"n":1},"p":2} | {"p":2}
          {"a":1} | NUMINCRBY k $.a[?(@>0)] 1 | {"a":1} | {"a":2}
          [{"n":1},2] | DEL k $[*][?(@.n==1)] | [{"n":1},2] | [2]
          [[1,2]] | DEL k $[*][-3] | [[2]] | [[1,2]]
          [1,2] | NUMINCRBY k $[::-1] 1 | [2,3] | [1,2]
          [[1,[2]]] | DEL k $[*][0,1][0] | [[1,[]]] | [[1,[2]]]
          [1] | NUMINCRBY k $[0,0] 1 | [1] | [2]
          [{},{}] | SET k $[0,1,0].a 1 | [{},{}] | [{"a":1},{"a":1}]
          [{"a":0},{}] | SET k $[*].a 1 | [{"a":1},{}] | [{"a":1},{"a":0}]
          ["s"] | CLEAR k $[0] | ["s"] | [""]
          [true] | CLEAR k $[0] | [true] | [false]
          [1.5] | CLEAR k $[0] | [0] | [0.0]
          [1,2,3] | ARRTRIM k $ 1 -1 | [2,3] | []
          [1,2,3] | ARRTRIM k $ -2 1 | [2] | [1,2]
          [] | ARRINSERT k $ -1 7 | [] | [7]
          1.5 | NUMINCRBY k $ 1.5 | 3.0 | 3
          4 | NUMMULTBY k $ 0.5 | 2.0 | 2
          9007199254740993 | NUMMULTBY k $ 1 | 9007199254740993 | 9007199254740992
          9223372036854775807 | NUMINCRBY k $ 1 | 9223372036854775807 | 9.223372036854776e18
          """)
  void l5_aReplicaShouldApplyWritesInTheJsonDialectOfItsMaster(
      String document, String command, String inRedis, String inValkey) {
    try (JsonRunner client = holding(document);
        JsonRunner valkey = holding(document).following(JsonDialect.VALKEY);
        JsonRunner unknown = holding(document).following(JsonDialect.UNKNOWN)) {
      run(client, command);
      assertThat(run(client, "GET k")).isEqualTo(inRedis);
      assertThat(run(valkey, command)).doesNotStartWith("-");
      assertThat(run(valkey, "GET k")).isEqualTo(inValkey);
      assertThat(run(unknown, command)).contains("json-source-dialect");
      assertThat(run(unknown, "GET k")).isEqualTo(document);

      unknown.applyStreamOf(client);
      assertThat(run(unknown, "GET k")).isEqualTo(inRedis);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {} | SET k $["a/b"] 1
          {"a":{"a":0}} | SET k $..a {"a":1}
          [[[1],[2]]] | ARRPOP k $..* 0
          "a\\u0000b" | STRAPPEND k $ "c"
          {"a":1} | SET k $a 2
          {"a":1} | SET k $['\\u0061'] 2
          """)
  void l5_aReplicaShouldRejectAValkeyWriteThatItCannotApplyIdentically(
      String document, String command) {
    try (JsonRunner client = holding(document);
        JsonRunner valkey = holding(document).following(JsonDialect.VALKEY)) {
      assertThat(run(valkey, command)).contains("cannot reproduce");
      run(client, command);
      valkey.applyStreamOf(client);
      assertThat(run(valkey, "GET k")).isEqualTo(run(client, "GET k")).isNotEqualTo(document);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {"a":1} | MERGE k $ {"a":null,"b":2} | MULTI;json.set k $["b"] 2;json.del k $["a"];EXEC
          {"a":1} | MERGE k $ {"a":null} | json.set k $ {}
          [{"a":1}] | MERGE k $..* {"a":null} | MULTI;json.set k $[0]["a"] {};json.del k $[0]["a"];EXEC
          [3] | NUMPOWBY k $[0] 2 | json.set k $[0] 9
          [0.1] | NUMINCRBY k $[0] 0.1 | json.set k $[0] 0.2
          [] | SET k $ [1] FPHA FP32 | json.set k $ [1.0]
          [1,2,3] | ARRTRIM k $ -2 -1 | json.arrtrim k $ 1 2
          {"a\\n":{"b":1}} | SET k $.*.b 2 | json.set k $ {"a\\n":{"b":2}}
          """)
  void shouldPropagateCommandsThatAllJsonModulesSupport(
      String document, String command, String stream) {
    try (JsonRunner json = holding(document)) {
      run(json, command);
      assertThat(String.join(";", json.runner.takeStream()).replace("0> ", "")).isEqualTo(stream);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {} | $.a {} k $.a.b 1 | {"a":{}} | {"a":{"b":1}}
          {} | $.a 1 k $.a 2 | {"a":1} | {"a":2}
          {"a":0} | $ {} k $.a 1 | {} | {"a":1}
          {"a":0} | $.b 1 k $.* 2 | {"a":2,"b":1} | {"a":2,"b":2}
          [{"s":0,"t":0}] | $[0].s 1 k $[?(@.s==0)].t 2 | [{"s":1,"t":2}] | [{"s":1,"t":0}]
          [0] | $ [1,2] k $[-1] 3 | [3,2] | [1,3]
          [0] | $ {"0":1} k $[0] 2 | {"0":2} | {"0":1}
          {"0":0} | $ [1] k $["0"] 2 | [2] | [1]
          {"a":0} | $.a {} k $.a.b 1 | {"a":{"b":1}} | {"a":{"b":1}}
          {"a":0} | $.a 1 k $.b 2 k $.a 3 | {"a":3,"b":2} | {"a":3,"b":2}
          [[[0]]] | $ 1 k $[0][0][0] 2 | 1 | 1
          """)
  void l5_msetShouldResolvePathsAsTheMasterDoes(
      String document, String triplets, String inRedis, String inValkey) {
    String command = "MSET k " + triplets;
    try (JsonRunner client = holding(document);
        JsonRunner replica = holding(document).following(JsonDialect.UNKNOWN);
        JsonRunner redis = holding(document).following(JsonDialect.REDIS);
        JsonRunner valkey = holding(document).following(JsonDialect.VALKEY);
        JsonRunner unknown = holding(document).following(JsonDialect.UNKNOWN)) {
      for (JsonRunner each : List.of(client, redis, valkey)) {
        assertThat(run(each, command)).doesNotStartWith("-");
        assertThat(run(each, "GET k")).isEqualTo(each == valkey ? inValkey : inRedis);
      }
      replica.applyStreamOf(client);
      assertThat(run(replica, "GET k")).isEqualTo(inRedis);
      assertThat(run(unknown, command).contains("json-source-dialect"))
          .isNotEqualTo(inRedis.equals(inValkey));
    }
  }

  @Test
  void replacingTheRootShouldClearTheTtlOnlyForValkey() {
    try (JsonRunner client = holding("1");
        JsonRunner valkey = holding("1").following(JsonDialect.VALKEY)) {
      client.run("EXPIRE", "k", 100);
      run(client, "SET k $ 2");
      valkey.applyStreamOf(client);
      assertThat(valkey.run("TTL", "k")).isEqualTo(":100");
      run(valkey, "SET k $ 3");
      assertThat(valkey.run("TTL", "k")).isEqualTo(":-1");
    }
  }

  @Test
  void aReplicaShouldEmulateTheQuirksOfRedisStackAndValkey() {
    try (JsonRunner json = holding("{\"a\":1}")) {
      json.following(JsonDialect.REDIS_STACK).play("DEL k $.a -> :1\nGET k -> {}");
      json.following(JsonDialect.VALKEY).play("SET k $.@id 1 -> +OK\nGET k -> {\"@id\":1}");
    }
  }

  @ParameterizedTest
  @CsvSource({"REDIS_STACK", "REDIS_8_0", "UNKNOWN"})
  void l5_shouldRejectAmbiguousEscapesInReplicatedPaths(JsonDialect dialect) {
    try (JsonRunner json = holding("{\"a\":\"1\",\"b\":0}").following(dialect)) {
      for (String command :
          List.of(
              "SET k $['a\\\\b'] 1",
              "MERGE k $['a\\\\b'] 1",
              "SET k $['a\\\\b'] 1 FORMAT JSON",
              "DEL k $[?(@!='a\\'b')]")) {
        assertThat(run(json, command)).as(command).contains("an escape", "json-source-dialect");
      }
      json.play("MERGE k $[?(@=~'\\\\d')] 2 -> +OK\nGET k a -> 2");
    }
  }

  @Test
  void theRedis80DialectShouldDeleteADocumentThatBecomesEmpty() {
    try (JsonRunner json = holding("[1]").following(JsonDialect.REDIS_8_0)) {
      json.play("DEL k $[0] -> :1\nGET k -> nil");
    }
  }

  @Test
  void jsonSetFromAnOlderMillraceShouldNotConvertIntegersToFloats() {
    try (JsonRunner json = new JsonRunner()) {
      json.following(JsonDialect.MILLRACE)
          .play("SET k $ [70000] FPHA FP16 -> +OK\nGET k -> [70000]");
      json.following(JsonDialect.REDIS).play("SET k $ [7] FPHA FP16 -> +OK\nGET k -> [7.0]");
    }
  }

  @Test
  void l5_aReplicaShouldReportAnErrorIfAReplicatedWriteHasNoEffect() {
    try (JsonRunner json = holding("{}").following(JsonDialect.REDIS)) {
      for (String command : List.of("SET k $.a.b 1", "SET k $ 1 NX", "DEL other $.a")) {
        assertThat(run(json, command)).as(command).startsWith("-ERR");
      }
    }
  }

  @Test
  void skippingAnUnsupportedDocumentShouldNotAffectOtherDocuments() {
    byte[] latin1 = {'"', (byte) 0xe9, '"'};
    try (JsonRunner json = holding("{}").following(JsonDialect.VALKEY)) {
      assertThat(json.run("JSON.SET", "k", "$.a", latin1)).contains("skip-unsupported-types");
      json.runner.keyspace().skipped().allow(true);
      json.run("JSON.MSET", "k", "$.a", latin1, "kept", "$", "1");
      json.play("SET k $.b 1 -> nil\nMGET k kept . -> *2 nil 1");
      assertThat(run(json, "MERGE k $ {}")).contains("mixes a key");
      assertThat(json.runner.keyspace().skipped().lines())
          .containsExactly(
              "kind=keys,type=ReJSON-RL,count=1,examples=k",
              "kind=commands,type=ReJSON-RL,count=1,examples=k");
    }
  }

  @Test
  void jsonMsetFromAnOlderMillraceShouldApplyItsUpdatesSequentially() {
    try (JsonRunner json = holding("{}").following(JsonDialect.MILLRACE)) {
      json.play("MSET k $.a {} k $.a.b 1 -> +OK\nGET k -> {\"a\":{\"b\":1}}");
    }
  }
}
