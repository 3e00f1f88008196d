package dev.millrace.engine.persistence.rewrite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.PersistenceSettings.PostponeRewrite;
import dev.millrace.engine.persistence.rewrite.RewritePolicy.Decision;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** All sizes are in MB, with Redis's minimum size and an automatic retention of 1,024. */
class RewritePolicyTest {
  private static final long AUTO = 1024;

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                         | %   | default | postpone | base | log  | during | dataset | room  | MB/s | catch-up | decision
          below the minimum size         | 100 | true    | AUTO     |    0 |   63 |      0 |      60 | 90000 |    0 | false    | NOT_DUE
          at the minimum size            | 100 | true    | AUTO     |    0 |   64 |      0 |      60 | 90000 |    0 | false    | START_FOR_GROWTH
          below the percentage           | 100 | true    | AUTO     |  100 |   99 |      0 |     100 | 90000 |    0 | false    | NOT_DUE
          at the percentage              | 100 | true    | AUTO     |  100 |  100 |      0 |     100 | 90000 |    0 | false    | START_FOR_GROWTH
          growth counts from the end     | 100 | true    | AUTO     |  100 |  159 |     30 |     100 | 90000 |    0 | false    | NOT_DUE
          of the last rewrite            | 100 | true    | AUTO     |  100 |  160 |     30 |     100 | 90000 |    0 | false    | START_FOR_GROWTH
          but only up to the retention   | 100 | true    | AUTO     |  100 | 1024 |    900 |     100 | 90000 |    0 | false    | START_FOR_GROWTH
          also without postponing        | 100 | true    | NO       |  100 | 1024 |    900 |     100 | 90000 |    0 | false    | START_FOR_GROWTH
          unless the rule was changed    | 100 | false   | AUTO     |  100 | 1024 |    900 |     100 | 90000 |    0 | false    | NOT_DUE
          rewrites are off               |   0 | false   | AUTO     |    0 | 1000 |      0 |      10 |    20 |    0 | false    | NOT_DUE
          space is not short             | 100 | true    | AUTO     |  150 |   30 |      0 |     150 |   220 |    0 | false    | NOT_DUE
          space is short                 | 100 | true    | AUTO     |  150 |   60 |      0 |     150 |   190 |    0 | false    | START_FOR_SPACE
          mostly PUBLISH                 | 100 | true    | AUTO     |    0 |   30 |      0 |      10 |    34 |    0 | false    | START_FOR_SPACE
          no base would fit              | 100 | true    | AUTO     |  150 |   60 |      0 |     150 |   140 |    0 | false    | NOT_DUE
          it would free too little       | 100 | true    | AUTO     |  150 |   10 |      0 |     150 |   155 |    0 | false    | NOT_DUE
          a peak on the advised volume   | 100 | true    | AUTO     |  200 |  660 |      0 |     500 |  2212 |   50 | false    | WAIT
          until space is short           | 100 | true    | AUTO     |  200 |  800 |      0 |     500 |  2072 |   50 | false    | START_FOR_SPACE
          a base as large as the dataset | 100 | true    | AUTO     |  500 |  510 |      0 |     500 |  2062 |   50 | false    | WAIT
          until restores would suffer    | 100 | true    | AUTO     |  500 |  520 |      0 |     500 |  2052 |   50 | false    | START_FOR_GROWTH
          even if no base seems to fit   | 100 | true    | AUTO     |  100 |  200 |      0 |     300 |   250 |   50 | false    | START_FOR_GROWTH
          the first rewrite waits        | 100 | true    | AUTO     |    0 |  500 |      0 |     100 |  2500 |   50 | false    | WAIT
          a second before the limit      | 100 | true    | AUTO     |  100 |  973 |      0 |     100 | 90000 |   50 | false    | WAIT
          within a second of it          | 100 | true    | AUTO     |  100 |  974 |      0 |     100 | 90000 |   50 | false    | START_FOR_GROWTH
          other directives in a peak     | 100 | false   | AUTO     |  100 |  200 |      0 |     100 | 90000 |   50 | false    | START_FOR_GROWTH
          unless told to                 | 100 | false   | YES      |  100 |  200 |      0 |     100 | 90000 |   50 | false    | WAIT
          and in a catch-up              | 100 | false   | AUTO     |  100 |  200 |      0 |     100 | 90000 |   50 | true     | WAIT
          that has stalled               | 100 | false   | AUTO     |  100 |  200 |      0 |     100 | 90000 |    0 | true     | START_FOR_GROWTH
          postponing is off              | 100 | true    | NO       |  100 |  200 |      0 |     100 | 90000 |   50 | true     | START_FOR_GROWTH
          """)
  void aRewriteShouldStartOrWaitAsTheTableSays(
      String name,
      long percentage,
      boolean hasDefaultRule,
      PostponeRewrite postpone,
      long base,
      long log,
      long during,
      long dataset,
      long room,
      long rate,
      boolean isCatchUp,
      Decision expected) {
    RewriteFacts aof =
        new RewriteFacts(
            percentage, 64, hasDefaultRule, postpone, base, log, during, dataset, room, AUTO);

    assertThat(RewritePolicy.decide(aof, new RewritePolicy.Peak(rate, isCatchUp, AUTO)))
        .as(name)
        .isEqualTo(expected);
  }

  private static RewriteFacts withRoom(long dataset, long room) {
    return new RewriteFacts(
        100, 64, true, PostponeRewrite.AUTO, dataset, dataset, 0, dataset, room, AUTO);
  }

  @ParameterizedTest
  @CsvSource({
    // appended, saved of 400, room, behind
    "  0,   0,  1400, false",
    "100,  90,  1300, false",
    "100,  70,  1300, true",
    "100,   1, 90000, false",
    "510, 800,   890, true",
    "  1, 399,   300, true"
  })
  void aSnapshotShouldBeBehindIfItWouldNotEndWithinHalfOfTheSpareRoom(
      long appended, long saved, long room, boolean behind) {
    assertThat(RewritePolicy.isBehind(withRoom(400, room), appended, saved)).isEqualTo(behind);
  }

  @ParameterizedTest
  @CsvSource({"799, 51, true", "800, 51, false", "799, 50, false"})
  void aCatchUpShouldPauseWhileTwoBasesDoNotFitUnlessLittleIsLeftOfIt(
      long room, long lag, boolean pauses) {
    assertThat(RewritePolicy.pausesCatchUp(withRoom(400, room), lag)).isEqualTo(pauses);
  }

  /** The model gives a snapshot a sixteenth or half of the time, and the writers the rest. */
  @Test
  void aPacedBaseShouldEndInTimeWheneverOneWithHalfOfTheTimeWould() {
    SplittableRandom random = new SplittableRandom(1);
    for (int run = 0; run < 300; run++) {
      long dataset = random.nextLong(10_000, 100_000);
      long spare = random.nextLong(10_000, 1_000_000);
      double writesPerSavedByte = random.nextDouble(0.01, 0.98) * (double) spare / (double) dataset;
      long step = dataset / 5000;
      double appended = 0;
      for (long saved = 0; saved < dataset; saved += step) {
        RewriteFacts aof = withRoom(dataset, dataset + spare - (long) appended);
        boolean isBehind = RewritePolicy.isBehind(aof, (long) appended, saved);
        appended += writesPerSavedByte * (double) step * (isBehind ? 1 : 15);
      }
      assertThat(appended).as("run %d", run).isLessThan((double) spare);
    }
  }
}
