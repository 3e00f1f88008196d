package dev.millrace.tools.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how readings are digested and judged. */
class ReadingsTest {
  private static final Differences DIFFERENCES = new Differences(true, false);

  private static Reading json(String text) {
    Reading reading = new Reading("key");
    reading.type = "ReJSON-RL";
    new JsonDigest("[" + text + "]", reading).elements(_ -> 0);
    return reading;
  }

  private static Verdict settle(IntFunction<Reading> first, Reading second) {
    Suspect suspect = new Suspect(first.apply(0), second);
    Differences.Finding found = null;
    for (int round = 1; found == null; round++) {
      suspect.update(first.apply(round), second);
      found = suspect.conclusion(DIFFERENCES, false);
    }
    return found.verdict();
  }

  @Test
  void aKeyThatKeepsChangingShouldNotBeCompared() {
    assertThat(settle(round -> json("" + round / 3), json("-1"))).isEqualTo(Verdict.NOT_COMPARED);
  }

  @Test
  void aKeyThatStopsChangingShouldBeJudged() {
    assertThat(settle(round -> json("" + Math.min(round, 3)), json("3"))).isEqualTo(Verdict.EQUAL);
    assertThat(settle(round -> json("" + Math.min(round, 3)), json("4")))
        .isEqualTo(Verdict.DIFFERENT);
  }

  @Test
  void aChangingKeyThatOneSideNeverHasShouldDiffer() {
    Reading missing = new Reading("key");
    missing.type = Reading.MISSING;
    assertThat(settle(round -> json("" + round), missing)).isEqualTo(Verdict.DIFFERENT);
  }

  @Test
  void otherSamplesShouldBeUndecidedOnlyIfTimesWereEstimated() {
    Reading other = json("1");
    other.add(Aspect.SAMPLES, 1);
    assertThat(DIFFERENCES.between(json("1"), other).verdict()).isEqualTo(Verdict.DIFFERENT);
    assertThat(new Differences(true, true).between(json("1"), other).verdict())
        .isEqualTo(Verdict.NOT_COMPARED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | {"a":1E2,"b":null}   | {"b":null,"a":100.0}
          true  | ["\\u000A\\/"]       | ["\\n/"]
          true  | 20000000000000000000 | 2e19
          true  | 184467440737095516160 | 1.8446744073709552e20
          true  | ["\\u00e9"]          | ["\u00c3\u00a9"]
          false | ["\\\\u00e9"]        | ["\\\\\u00c3\u00a9"]
          false | ["\u00fe"]           | ["\u00ff"]
          false | 3                    | 3.0
          false | 9007199254740993     | 9007199254740992
          false | [1,2]                | [2,1]
          false | {"a":[]}             | {"a":{}}
          false | [true]               | ["true"]
          """)
  void documentsShouldBeComparedByValue(boolean isEqual, String one, String other) {
    assertThat(json(one).isSameAs(json(other))).isEqualTo(isEqual);
  }

  @ParameterizedTest
  @CsvSource({
    "10000, 12000, 1, EQUAL",
    "10000, 12001, 1, EXPIRES_LATER",
    "10000, 12001, 2, DIFFERENT",
    "10000, 7999, 1, DIFFERENT",
    "10000, -1, 1, DIFFERENT",
    "-1, 12001, 1, DIFFERENT"
  })
  void onlyALaterExpiryOfAnEqualValueShouldBeExplainedByReplicatedTtls(
      long sourceMillis, long copyMillis, String copyValue, Verdict verdict) {
    Reading source = json("1");
    source.replicatesTtls = true;
    source.expiryErrorMillis = 2000;
    source.expiryMillis = sourceMillis;
    Reading copy = json(copyValue);
    copy.expiryMillis = copyMillis;
    assertThat(DIFFERENCES.between(source, copy).verdict()).isEqualTo(verdict);
    assertThat(DIFFERENCES.between(copy, source).verdict()).isEqualTo(verdict);
  }

  @Test
  void theSlotsOfAShardShouldBeCountedWithoutThoseThatAreMoving() {
    assertThat(
            Coverage.ofShard(
                """
                a :1@2 master - 0 0 1 connected 0-9 20 [21-<-c]
                b :3@4 myself,slave a 0 0 1 connected
                c :5@6 master - 0 0 2 connected 21-16383
                """))
        .contains("11 of 16384 slots: compare each of the others");
    assertThat(Coverage.ofShard("")).contains("one shard");
  }
}
