package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Database;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests commands and options added after Redis 7.0, without needing a newer server. Expected
 * replies were recorded from Redis 8.8.0 and Valkey 9.1.0, or follow the source of later releases.
 */
class LaterCommandsTest {
  private final CommandRunner runner = new CommandRunner(RedisVersion.DEFAULT, 1);

  @AfterEach
  void close() {
    runner.close();
  }

  private static String run(CommandRunner on, String command) {
    String wire = on.wire((Object[]) command.split(" "));
    return wire.replaceAll("\\$\\d+\r\n", "").replace("\r\n", " ").strip();
  }

  /**
   * Runs a script whose lines have the form {@code command | expected reply | expected propagated
   * commands}. The last column is optional.
   */
  private void check(String script) {
    for (String line : script.lines().toList()) {
      String[] parts = line.split("\\|", -1);
      String reply = run(runner, parts[0].strip());
      String effects = String.join("; ", runner.takeStream()).replace("0> ", "");
      assertThat(reply).as(line).isEqualTo(parts[1].strip());
      if (parts.length > 2) {
        assertThat(effects).as(line).isEqualTo(parts[2].strip());
      }
    }
  }

  @Test
  void shouldPropagateTheLowestCountOfLremAsOneThatLaterServersAccept() {
    check(
        """
        RPUSH l a b a b | :4
        LREM l -9223372036854775808 a | :2 | LREM l 0 a
        LREM l -9223372036854775808 a | :0 |
        LREM l -1 b | :1 | LREM l -1 b
        """);
  }

  @Test
  void shouldPropagateAConditionalSetAsAPlainSet() {
    check(
        """
        SET k v | +OK
        SET k w IFEQ x | $-1 |
        SET k w IFDEQ F7042BE43FB80714 GET | v | SET k w
        SET k 12 IFNE v KEEPTTL | +OK | SET k 12 KEEPTTL
        SET k x IFEQ 12 EX 1 | +OK | SET k x PXAT 1700000001000
        SET k y IFDNE short | -ERR must be exactly 16 hexadecimal characters |
        SET k y XX IFEQ x | -ERR syntax error
        SET none v IFEQ v | $-1 |
        SET none v IFNE v | +OK | SET none v
        SET k v PXAT 1 | +OK | DEL k
        SET k v PXAT 1 | +OK |
        """);
  }

  @Test
  void shouldPropagateAConditionalDeletionAsDel() {
    check(
        """
        MSET a 1 b 2 | +OK
        RPUSH l x | :1
        DELEX a IFNE 1 | :0 |
        DELEX a IFEQ 1 | :1 | DEL a
        DELIFEQ b 2 | :1 | DEL b
        DELEX l IFEQ x | -ERR Key should be of string type if conditions are specified
        DELEX l | :1 | DEL l
        """);
  }

  @Test
  void shouldPropagateLmovemAsAPopAndAPushThatKeepTheExpiry() {
    check(
        """
        RPUSH l a b c d | :4
        LMOVEM l m LEFT LEFT COUNT 2 OBO | *2 b a | MULTI; LPOP l 2; LPUSH m a b; EXEC
        EXPIRE l 9 | :1
        BLMOVEM l l LEFT LEFT 0 COUNT 9 OBO | *2 d c | MULTI; LPUSH l c d; RPOP l 2; EXEC
        LMOVEM l m LEFT LEFT EXACTLY 3 BULK | *-1 |
        TTL l | :9
        SET text v | +OK
        LMOVEM l text LEFT LEFT | -WRONGTYPE Operation against a key holding the wrong kind of value |
        LMOVEM none text LEFT LEFT | *-1 |
        LMOVEM l m LEFT LEFT COUNT 2 | -ERR syntax error
        LMOVEM l m LEFT LEFT COUNT 2 ANY | -ERR syntax error
        LMOVEM l m LEFT LEFT EXACTLY 0 ANY | -ERR count should be greater than 0
        BLMOVEM l m LEFT UP -1 | -ERR syntax error
        BLMOVEM l m LEFT LEFT -1 COUNT | -ERR timeout is negative
        """);
  }

  @Test
  void shouldPropagateZmoveAsAnAdditionAndARemoval() {
    check(
        """
        ZADD z 1 a 2 b 3.5 7 | :3
        ZADD y 1 a | :1
        ZMOVE z y MIN | *1 *2 a 1 | ZREMRANGEBYRANK z 0 0
        BZMOVE z y MAX 0 | *1 *2 7 3.5 | MULTI; ZADD y 3.5 7; ZREMRANGEBYRANK z 1 1; EXEC
        BZMOVE none none MIN 0 | *-1 |
        ZMOVE z y MIN COUNT 0 | -ERR count should be greater than 0
        ZMOVE z y MIN LIMIT 1 | -ERR syntax error
        ZMOVE z y BYSCORE 1 | -ERR wrong number of arguments for 'zmove' command
        ZMOVE z y BYSCORE 1 nan | -ERR min or max is not a float
        BZMOVE z y BYSCORE 1 2 | -ERR syntax error
        """);
    runner.client().protocol(3);
    check(
        """
        ZMOVE z y MIN | *1 *2 b ,2
        ZMOVE z y MIN | _
        """);
  }

  @Test
  void shouldValidateTheOptionsOfRedis810AndValkey92() {
    check(
        """
        SUNIONCARD 2 a | -ERR Number of keys can't be greater than number of args
        SUNIONCARD 1 a APPROX LIMIT -1 | -ERR LIMIT can't be negative
        SDIFFCARD 1 a APPROX | -ERR syntax error
        XREAD MAXCOUNT 0 STREAMS s 0 | -ERR MAXCOUNT must be a positive integer
        XREAD MAXSIZE -1 STREAMS s 0 | -ERR MAXSIZE must be a positive integer
        XREAD MAXCOUNT 1 COUNT 2 STREAMS s 0 | -ERR MAXCOUNT must be greater than or equal to COUNT
        MOVE k 1 KEEP | -ERR syntax error
        MOVE k 1 REPLACE REPLACE | -ERR syntax error
        INCREX k NX XX | -ERR syntax error
        INCREX k XX BYFLOAT 0.5 | *2 0 0 |
        INCREX k NX BYFLOAT 0.5 | *2 0.5 0.5 | SET k 0.5 KEEPTTL
        INCREX k NX BYFLOAT 0.5 EXAT 1 | *2 0.5 0 |
        """);
  }

  @Test
  void maxsizeShouldAlsoLimitTheEntriesThatAReadClaims() {
    check(
        """
        XGROUP CREATE s g 0 MKSTREAM | +OK
        XADD s 1 f v | 1-0
        XADD s 2 f v | 2-0
        XCLAIM s g old 0 1 2 FORCE RETRYCOUNT 1 JUSTID | *2 1-0 2-0
        XADD s 3 f v | 3-0
        XREADGROUP GROUP g new CLAIM 0 MAXSIZE 50 STREAMS s > | *1 *2 s *1 *4 1-0 *2 f v :0 :1
        XPENDING s g | *4 :2 1-0 2-0 *2 *2 new 1 *2 old 1
        """);
  }

  @Test
  void shouldPropagateMsetexAsATransaction() {
    check(
        """
        MSETEX 2 a 1 b 2 PX 5 | :1 | MULTI; SET a 1 PXAT 1700000000005; SET b 2 PXAT 1700000000005; EXEC
        MSETEX 2 c 1 b 2 NX | :0 |
        MSETEX 1 a 3 XX KEEPTTL | :1 | SET a 3 KEEPTTL
        PTTL a | :5
        MSETEX 2 a 1 | -ERR wrong number of key-value pairs
        """);
  }

  @Test
  void increxOfANumberShouldKeepOrChangeItsExpiryAsAsked() {
    check(
        """
        INCREX n EX 1 | *2 :1 :1 | SET n 1 PXAT 1700000001000
        INCREX n | *2 :2 :1 | SET n 2 KEEPTTL
        PTTL n | :1000 |
        INCREX n EX 2 | *2 :3 :1 | SET n 3 PXAT 1700000002000
        PTTL n | :2000 |
        INCREX n PERSIST | *2 :4 :1 | SET n 4
        PTTL n | :-1 |
        """);
  }

  @Test
  void increxShouldRespectTheUpperBound() {
    check(
        """
        INCREX n BYINT 2 EX 1 | *2 :2 :2 | SET n 2 PXAT 1700000001000
        INCREX n BYINT 5 UBOUND 3 | *2 :2 :0 |
        INCREX n BYINT 5 UBOUND 3 SATURATE EX 9 ENX | *2 :3 :1 | SET n 3 KEEPTTL
        INCREX n BYFLOAT -0.5 PERSIST | *2 2.5 -0.5 | SET n 2.5
        INCREX n BYFLOAT 1 PXAT 1 | *2 3.5 1 | DEL n
        SET m 9223372036854775807 | +OK
        INCREX m | *2 :9223372036854775807 :0 |
        INCREX m UBOUND -9223372036854775808 SATURATE | -ERR applied increment would overflow |
        """);
  }

  @Test
  void shouldPropagateTheResultsOfNewerBitopAndZsetOperations() {
    check(
        """
        MSET a o b A c C | +OK
        BITOP DIFF d a b | :1 | SET d .
        BITOP ANDOR d a b c | :1 | SET d C
        BITOP DIFF1 d b a | :1 | SET d .
        BITOP ONE d a b c | :1 | SET d ,
        BITOP ONE d none | :0 | DEL d
        BITCOUNT a 0 | :6
        ZADD z 2 a 3 b | :2
        ZADD y 5 a | :1
        ZUNIONSTORE y 2 z y WEIGHTS 2 0.1 AGGREGATE COUNT | :2 | MULTI; DEL y; ZADD y 2 b 2.1 a; EXEC
        ZINTERSTORE u 2 z none AGGREGATE COUNT | :0 |
        ZRANK z b WITHSCORE | *2 :1 3
        ZREVRANK z c WITHSCORE | *-1
        ZSCAN z 0 NOSCORES | *2 0 *2 a b
        """);
  }

  @Test
  void shouldAcceptHashFieldOptionsInAnyOrder() {
    check(
        """
        HSETEX h FIELDS 1 f v PX 5 | :1 | MULTI; HSET h f v; HPEXPIREAT h 1700000000005 FIELDS 1 f; EXEC
        OBJECT ENCODING h | listpackex
        HPEXPIRE h 9 FIELDS 1 f GT | *1 :1 | HPEXPIREAT h 1700000000009 FIELDS 1 f
        HGETEX h FIELDS 1 f PERSIST | *1 v | MULTI; HPEXPIREAT h 70368744177663 FIELDS 1 f; HPERSIST h FIELDS 1 f; EXEC
        HSETEX h NX FIELDS 1 g v | :0 |
        HSETEX h XX FIELDS 1 g v | :1 | HSET h g v
        HSCAN h 0 NOVALUES MATCH g | *2 0 *1 g
        HGETDEL h FIELDS 4 f f g g | *4 v $-1 v $-1 | HDEL h f g
        """);
  }

  @Test
  void shouldSearchAPolygon() {
    check(
        """
        GEOADD g 1 1 a 2 2 b 5 5 c 1.5 1.2 d | :4
        GEOSEARCH g BYPOLYGON 3 0 0 4 0 2 4 WITHDIST ASC | *3 *2 d 57551.9352 *2 b 74117.4003 *2 a 117231.4063
        GEOSEARCH g BYPOLYGON 3 -170 -80 170 -80 0 85 COUNT 1 DESC | *1 c
        GEOSEARCH g BYPOLYGON 2 0 0 4 0 | -ERR GEOSEARCH BYPOLYGON must have at least 3 vertices
        """);
    run(runner, "GEOSEARCHSTORE d g BYPOLYGON 3 4 4 6 4 5 6");
    assertThat(runner.takeStream())
        .containsExactly("0> ZADD d " + run(runner, "ZSCORE g c") + " c");
  }

  @Test
  void shouldEncodeSetsAndListsAsListpacksUpToTheConfiguredLimits() {
    runner.config().encodings.setMaxListpackEntries.value(2);
    runner.config().encodings.setMaxListpackValue.value(3);
    runner.config().encodings.listMaxListpackSize.value(2);
    check(
        """
        SADD s 1 a | :2
        OBJECT ENCODING s | listpack
        SADD s b | :1
        OBJECT ENCODING s | hashtable
        SADD t 1234 a | :2
        OBJECT ENCODING t | hashtable
        RPUSH l a b | :2
        OBJECT ENCODING l | listpack
        RPUSH l c | :3
        OBJECT ENCODING l | quicklist
        """);
  }

  @Test
  void shouldConvertALargeIntsetToAListpackWhenConfigured() {
    runner.config().encodings.setMaxIntsetEntries.value(9000);
    runner.config().encodings.setMaxListpackEntries.value(9000);
    for (long i = 0; i < 3000; i++) {
      runner.wire("SADD", "s", Long.MAX_VALUE - i);
    }
    check(
        """
        SADD s a | :1
        OBJECT ENCODING s | listpack
        SMISMEMBER s a 9223372036854775807 b | *3 :1 :1 :0
        """);
  }

  @Test
  void shouldPublishOverwrittenAndTypeChangedEvents() {
    List<String> events = new ArrayList<>();
    runner
        .call()
        .onKeyEvent(
            new KeyEventListener() {
              @Override
              public void onEvent(int kind, String event, Database database, long key, int length) {
                events.add(event);
              }

              @Override
              public boolean wants(int eventClasses) {
                return (eventClasses & KeyspaceEvents.OVERWRITTEN) != 0;
              }
            });
    List.of("SET k v", "SET k w", "SADD s a", "RENAME s k").forEach(line -> run(runner, line));
    assertThat(String.join(" ", events))
        .isEqualTo("set overwritten set sadd rename_from rename_to overwritten type_changed");
  }

  @Test
  void shouldDisableNewerFeaturesInRedis70Mode() {
    try (CommandRunner old = new CommandRunner(RedisVersion.V7_0, 1)) {
      run(old, "ZADD z 0.1 m");
      run(old, "SADD s a");
      assertThat(run(old, "ZSCORE z m")).isEqualTo("0.10000000000000001");
      assertThat(run(old, "OBJECT ENCODING s")).isEqualTo("hashtable");
      assertThat(run(old, "SET k v IFNE w")).isEqualTo("-ERR syntax error");
      assertThat(run(old, "ZRANK z m WITHSCORE")).startsWith("-ERR wrong number of arguments");
      assertThat(old.table().shown()).map(Command::name).contains("mset").doesNotContain("msetex");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, 2d06800538d394c2",
    "1, e6c632b61e964e1f",
    "3, e2af69bada306fec",
    "4, 7dab5ed31253e003",
    "8, d68b72a42c4488cd",
    "9, f7eb7718884b34cf",
    "16, 8038043d7de82fd4",
    "17, a48f61a4e97c52f6",
    "100, f833c70c7939a883",
    "128, 930893e1f47a2f89",
    "129, 036495b1df927fb3",
    "240, 023ada7a0cb39848",
    "241, 15c94c1e8220d1b0",
    "1024, 0ac8840b62c4f241",
    "1025, e8a4e950e276b9f0",
    "3000, 87c6060e24a61ff1"
  })
  void shouldComputeTheSameDigestAsRedis(int length, String digest) {
    StringBuilder value = new StringBuilder();
    for (int i = 0; i < length; i++) {
      value.append((char) ('a' + i * i % 26));
    }
    runner.wire("SET", "k", value);
    assertThat(run(runner, "DIGEST k")).isEqualTo(digest);
  }

  @ParameterizedTest
  @CsvSource({
    "0.1, 0.1",
    "19.99, 19.99",
    "-2.5, -2.5",
    "1e17, 100000000000000000",
    "1e19, 1e+19",
    "1e22, 1e+22",
    "1e23, 99999999999999990000000",
    "1e-7, 1e-7",
    "0.000001, 0.000001",
    "0.00012345678, 1.2345678e-4",
    "123456.1234567, 1.234561234567e+5",
    "5e-324, 5e-324",
    "1.7976931348623157e308, 1.7976931348623157e+308",
    "12345678901234567890, 12345678901234567000",
    "0.3000000000000000444, 0.30000000000000004",
    "4.35, 4.35"
  })
  void zscoreShouldFormatScoresAsRedisDoes(String given, String text) {
    runner.wire("ZADD", "z", given, "m");
    assertThat(run(runner, "ZSCORE z m")).isEqualTo(text);
  }

  @Test
  void formattedScoresShouldRoundTrip() {
    SplittableRandom random = new SplittableRandom(44);
    for (int i = 0; i < 5_000; i++) {
      double score = Double.longBitsToDouble(random.nextLong(1, 0x7FF0_0000_0000_0000L));
      runner.wire("ZADD", "z", score, "m");
      assertThat(Double.parseDouble(run(runner, "ZSCORE z m"))).isEqualTo(score);
    }
  }
}
