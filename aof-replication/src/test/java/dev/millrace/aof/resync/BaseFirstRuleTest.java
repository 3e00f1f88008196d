package dev.millrace.aof.resync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.resync.ResyncDecision.Rule;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The row of {@link ResyncPolicy} by which a base comes before the missed stream. */
class BaseFirstRuleTest {
  private static final long MB = 1 << 20;
  private static final long END = 1000 * MB;
  private static final ReplicationId ID = ReplicationId.random(new SplittableRandom(1));
  private static final BaseFirstTerms AUTO =
      new BaseFirstTerms(false, Long.MAX_VALUE, Long.MAX_VALUE);
  private static final BaseSources RECENT_BASE = new BaseSources(END, 10 * MB, 10 * MB, 32 * MB);

  private static Rule decide(long start, BaseFirstTerms terms, BaseSources bases) {
    ResyncSources sources =
        new ResyncSources(
            ReplicationHistory.startingWith(ID),
            END,
            new OffsetRange(END - 1, END),
            new OffsetRange(100 * MB, END),
            0,
            RetentionLimit.SIZE,
            bases.newestBytes(),
            0);
    return ResyncPolicy.decideBaseFirst(
            new ResyncRequest("r", ID, start, true, sources), terms, bases)
        .rule();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # MB: missed | after the base | base | new base, or -1 | always | rule
          600 | 10  | 40  | 40  | false | BASE_FIRST
          200 | 0   | 100 | 100 | false | BASE_FIRST
          199 | 0   | 100 | 100 | false | IN_LOG
          42  | 0   | 10  | 10  | false | BASE_FIRST
          41  | 0   | 10  | 10  | false | IN_LOG
          41  | 0   | 100 | 100 | true  | BASE_FIRST
          41  | 41  | 10  | 10  | true  | IN_LOG
          600 | 54  | 10  | 10  | false | BASE_FIRST
          600 | 55  | 10  | 10  | false | NEW_BASE_FIRST
          600 | 55  | 10  | -1  | false | BASE_FIRST
          600 | 100 | 100 | 100 | false | BASE_FIRST
          600 | 700 | 40  | 40  | false | NEW_BASE_FIRST
          600 | 700 | 40  | -1  | true  | IN_LOG
          600 | 700 | 40  | 301 | true  | IN_LOG
          """)
  void sizesAloneDecide(
      long missed, long after, long base, long next, boolean isForced, Rule rule) {
    BaseSources bases =
        new BaseSources(
            END - after * MB, base * MB, next < 0 ? BaseSources.NONE : next * MB, 32 * MB);
    BaseFirstTerms terms = new BaseFirstTerms(isForced, Long.MAX_VALUE, Long.MAX_VALUE);

    assertThat(decide(END - missed * MB, terms, bases)).isEqualTo(rule);
  }

  @Test
  void l5_aReplicaThatNeedsAFullSyncGetsOne() {
    assertThat(decide(99 * MB, AUTO, RECENT_BASE)).isEqualTo(Rule.BEFORE_LOG);
    assertThat(decide(END + 1, AUTO, RECENT_BASE)).isEqualTo(Rule.AHEAD);
  }

  @Test
  void aReplicaWithoutRoomForTheBaseOrForItsReadersGetsThePlainStream() {
    assertThat(decide(END / 2, new BaseFirstTerms(true, 9 * MB, END), RECENT_BASE))
        .isEqualTo(Rule.IN_LOG);
    assertThat(decide(END / 2, new BaseFirstTerms(true, END, END / 4), RECENT_BASE))
        .isEqualTo(Rule.IN_LOG);
  }

  @Test
  void theTermsSurviveTheirTextEvenIfTheyAreUnbounded() {
    assertThat(BaseFirstTerms.tryParse(AUTO.text())).isEqualTo(AUTO);
    assertThat(BaseFirstTerms.tryParse("auto:-1:5")).isNull();
  }
}
