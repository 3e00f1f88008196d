package dev.millrace.engine.json;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the replies of the JSON commands against the RedisJSON documentation. */
class JsonCommandsTest {
  private final JsonRunner json = new JsonRunner();

  @AfterEach
  void close() {
    json.close();
  }

  @Test
  void writesShouldNotCreateMissingParentObjects() {
    json.play(
        """
        SET k $.a 1 -> -ERR new objects must be created at the root
        SET k $ 1 XX -> nil
        SET k . {"a":{"b":1},"l":[1]} -> +OK
        SET k $ 1 NX -> nil
        SET k a.b 2 NX -> nil
        SET k a.c 3 XX -> nil
        SET k a.c 3 NX -> +OK
        SET k $.x.y 1 -> nil
        SET k $.l.y 1 -> nil
        SET k $.l[1] 1 -> -ERR array index out of range
        SET k $..z 1 -> -ERR wrong static path
        SET k $ 1 NX XX -> -ERR syntax error
        MERGE k $ {"a":{"b":null,"d":{"e":null}},"l":null} -> +OK
        MERGE k $.n [1] -> +OK
        GET k -> {"a":{"c":3,"d":{}},"n":[1]}
        MSET k $.n 2 other $.a 1 -> -ERR new objects must be created at the root
        MSET k $.n 3 other $ [] k $.m 4 -> +OK
        MGET k other none $.n -> *3 [3] [] nil
        MGET k other .m -> *2 4 nil
        """);
  }

  @Test
  void shouldSupportLegacyPathsAndJsonPaths() {
    json.play(
        """
        SET k $ {"a":"foo","n":{"a":[1,2.5,true]},"o":{"a":{"x":null}}} -> +OK
        GET k ..a -> "foo"
        GET k $..a[1] -> [2.5]
        GET k .none -> -ERR Path does not exist
        GET k a n.a[0] a -> {"a":"foo","n.a[0]":1}
        GET k a $.none -> {"a":["foo"],"$.none":[]}
        GET k INDENT _ NEWLINE ~ SPACE + o -> {~_"a":+{~__"x":+null~_}~}
        TYPE k $..a[*] -> *4 integer number boolean null
        TYPE k .none -> nil
        STRLEN k $..a -> *3 :3 nil nil
        ARRLEN k .a -> -WRONGTYPE wrong type of path value - expected array
        ARRLEN none -> nil
        ARRLEN none $ -> -ERR could not perform this operation on a key that doesn't exist
        OBJLEN k -> :3
        OBJKEYS k $..a -> *3 nil nil *1 x
        ARRINDEX k $..a 2.5 -> *3 nil :1 nil
        ARRINDEX k n.a 1.0 -> :-1
        ARRINDEX k n.a true 0 -1 -> :-1
        RESP k n -> *3 +{ a *4 +[ :1 2.5 +true
        DEBUG MEMORY k a -> :5
        NUMINCRBY k $..a[*] 2 -> [3,4.5,null,null]
        NUMMULTBY k n.a[1] 2 -> 9.0
        NUMPOWBY k n.a[0] 40 -> -ERR numeric overflow
        NUMPOWBY k n.a[1] 400 -> -ERR result is not a number
        TOGGLE k n.a[2] -> false
        TOGGLE k $.n.a[1:] -> *2 nil :1
        TOGGLE k a -> -ERR Path does not exist or not a bool
        STRAPPEND k $..a "\\u00e9" -> *3 :5 nil nil
        ARRINSERT k n.a 4 0 -> -ERR index out of bounds
        ARRINSERT k n.a -1 null -> :4
        ARRPOP k n.a -2 -> null
        ARRTRIM k $.n.a 1 99 -> *1 :2
        CLEAR k $..a -> :2
        ARRPOP k n.a -> nil
        DEL k $..a -> :3
        FORGET k $.* -> :2
        GET k -> nil
        """);
  }

  @Test
  void shouldUseTheTypesOfResp3() {
    json.play(
        """
        SET k $ {"a":[1,2.5,{"b":true}]} -> +OK
        GET k FORMAT EXPAND $.a -> -ERR FORMAT argument is not supported on RESP2
        """);
    json.runner.client().protocol(3);
    json.play(
        """
        GET k $.a[0] -> [1]
        GET k FORMAT EXPAND $.a $.none -> *2 *1 *3 :1 ,2.5 %1 b #t *0
        GET k FORMAT EXPAND1 $.a -> *1 *1 *3 :1 ,2.5 {"b":true}
        NUMINCRBY k $.a[*] 1 -> *3 :2 ,3.5 _
        NUMINCRBY k a[0] 1 -> *1 :3
        TYPE k $.a -> *1 *1 array
        ARRPOP k FORMAT EXPAND $.a -> *1 %1 b #t
        """);
    assertThat(json.runner.takeStream().getLast()).isEqualTo("0> json.arrpop k $[\"a\"]");
  }

  @Test
  void jsonPathFiltersShouldAcceptOnlyTheSyntaxOfRedis88() {
    json.play(
        """
        SET k $ [{"n":1,"s":"Ab","t":[1,2]},{"n":2.0,"s":"b\\n"},{"t":[2,1],"u":[2,1]}] -> +OK
        GET k $[?(@.n==2)].s -> ["b\\n"]
        GET k $[?@.n!=1&&@.t].u -> [[2,1]]
        GET k $[?(@.s=~"(?i)^a"||(@.s>'b'))].n -> [1,2.0]
        GET k $[?(@.t[*]>$[0].n)].t[0] -> [1,2]
        GET k $[?(@.t==@.u)].u[::-1] -> [1,2]
        GET k $[0,-9]['n',"s"] -> [1,"Ab",1,"Ab"]
        GET k $[?(!@.n)] -> -ERR invalid JSON path at position 5: expected `@`, `$`, a string, a number, true, false or null
        GET k $[?(@.t.length()>1)] -> -ERR invalid JSON path at position 15: expected `)`
        GET k $[?(@.n*2>1)] -> -ERR invalid JSON path at position 8: expected `)`
        GET k $[?(@.s=~"(")] -> -ERR invalid regular expression: missing closing )
        NUMINCRBY k $[0,0].n 1 -> -ERR the JSON path matches a value more than once
        """);
  }

  @Test
  void shouldPropagateOneCommandPerFilterMatch() {
    json.run("JSON.SET", "k", "$", "{\"a\":[1,\"x\",3],\"b\":0}");
    json.runner.takeStream();
    json.run("JSON.NUMINCRBY", "k", "a[-1]", 1);
    json.run("JSON.DEL", "k", "$.a[?(@>0)]");
    assertThat(json.runner.takeStream())
        .containsExactly(
            "0> JSON.NUMINCRBY k a[-1] 1",
            "0> MULTI",
            "0> json.del k $[\"a\"][2]",
            "0> json.del k $[\"a\"][0]",
            "0> EXEC");
  }

  @Test
  void writesShouldPreserveAKeysTtlAndType() {
    json.run("JSON.SET", "k", "$", "[]");
    json.run("EXPIRE", "k", 100);
    json.run("JSON.SET", "k", "$", "[1]");
    json.run("JSON.ARRAPPEND", "k", "$", '"' + "x".repeat(9000) + '"');
    json.run("JSON.ARRPOP", "k");
    assertThat(json.run("TTL", "k")).isEqualTo(":100");
    assertThat(json.run("TYPE", "k")).isEqualTo("+ReJSON-RL");
    json.run("SET", "s", "[]");
    assertThat(json.run("JSON.SET", "s", "$", "1")).startsWith("-WRONGTYPE");
  }

  @Test
  void shouldCompareIntegersOf64BitsExactly() {
    json.play(
        """
        SET k $ [12345678901234567890,12345678901234567891,5,-5,-10] -> +OK
        GET k $[?(@==12345678901234567890)] -> [12345678901234567890]
        GET k $[?(@<12345678901234567891)] -> [12345678901234567890,5,-5,-10]
        GET k $[?(@>-6)] -> [12345678901234567890,12345678901234567891,5,-5]
        """);
  }

  @Test
  void shouldMentionAByteOrderMarkInTheError() {
    assertThat(json.run("JSON.SET", "k", "$", "\ufeff{}"))
        .isEqualTo("-ERR expected value, found a byte order mark at line 1 column 1");
  }
}
