package dev.millrace.bench.latency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LevelTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "idle | 0 | idle",
        "1000 | 1000 | 1,000/s",
        "80% | 64000 | 80 %: 64,000/s",
        "2.5% | 2000 | 2.5 %: 2,000/s"
      })
  void shouldParseAbsoluteAndPercentageLoadLevels(String text, double perSecond, String title) {
    Level level = Level.parse(text);

    assertThat(level.perSecond(80_000)).isEqualTo(perSecond);
    assertThat(level.title(80_000)).isEqualTo(title);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "%", "-1", "10k", "1e3", "NaN", "idle%"})
  void shouldRejectInvalidLoadLevels(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Level.parse(text))
        .withMessageContaining("'" + text + "'");
  }
}
