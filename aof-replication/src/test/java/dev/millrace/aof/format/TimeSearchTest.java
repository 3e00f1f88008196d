package dev.millrace.aof.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeSearchTest {
  /** Marks are {@code offset@second}. The reader's clock shows second 50,000. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ahead, then idle         | 1@10 1@7210 2@7213 2@13 2@30000 3@30000  | 3000  | [2]
          ahead, then the end      | 1@10 1@7210 2@7213 2@13 3@14             | 3000  | [3]
          shown while ahead too    | 1@10 1@7210 2@7213 2@13 3@14 3@30000     | 7211  | [1, 3]
          behind, before the start | 1@9000 1@1800 2@1803 2@9003              | 3000  | [-1]
          behind after a pause     | 1@1500 1@9000 2@9000 2@1800 3@1803 3@9003 | 3000 | [1]
          started ahead            | 1@7210 2@7213 2@13 3@14 3@90             | 50    | [3]
          set back, then idle      | 1@0 2@600 3@3600 3@0 4@1 4@30000         | 700   | [2, 4]
          set back while idle      | 1@0 1@100 1@70 1@500 2@500               | 80    | [1]
          not reached again yet    | 1@52000 2@52001 3@53000 3@49000          | 52000 | [1]
          """)
  void shouldFindThePlausibleOffsets(String situation, String marks, long second, String offsets) {
    assertThat(search(marks, second).stream().map(TimeSearch.Crossing::offset).toList())
        .as(situation)
        .hasToString(offsets);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1@42000 1@49200 2@49203 2@47000", "1@42000 1@57000 2@57003"})
  void writesUnderAClockThatWasAheadShouldNotBeTakenForAPause(String marks) {
    assertThat(search(marks, 45_000))
        .singleElement()
        .extracting("before.offset", "next.offset")
        .containsExactly(1L, 2L);
  }

  private static List<TimeSearch.Crossing> search(String marks, long second) {
    TimeSearch search = new TimeSearch(second * 1000);
    for (String mark : marks.split(" ", -1)) {
      String[] parts = mark.split("@", -1);
      search.add(
          0,
          new TimeMark(
              Long.parseLong(parts[0]), Long.parseLong(parts[1]) * 1000, TimeMark.Origin.MASTER));
    }
    return search.finish(50_000_000);
  }
}
