package dev.millrace.engine.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.TimeMark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which time a replay gives a command, and when it counts that time as unknown. */
class ReplayClockTest {
  private static final long NOW = 99_000_000;

  private static TimeMark mark(long offset, long millis) {
    return new TimeMark(offset, millis, TimeMark.Origin.RECEIPT);
  }

  @Test
  void aCommandWithoutCloseRecordsOnBothSidesShouldGetItsLatestPossibleTime() throws IOException {
    ReplayClock clock =
        new ReplayClock(_ -> List.of(mark(100, 1000), mark(200, 1900), mark(300, 60_000)));

    assertThat(clock.writtenMillis(100, NOW)).isEqualTo(1000);
    assertThat(clock.undated()).isEqualTo(1);
    assertThat(clock.writtenMillis(200, NOW)).isEqualTo(1900);
    assertThat(clock.undated()).isEqualTo(1);
    assertThat(clock.writtenMillis(201, NOW)).isEqualTo(60_000);
    assertThat(clock.undated()).isEqualTo(2);
    assertThat(clock.writtenMillis(301, NOW)).isEqualTo(NOW);
    assertThat(clock.undated()).isEqualTo(3);
  }

  @Test
  void aCopiedRangeOfManyPagesShouldDateAllItsCommands(@TempDir Path directory) throws IOException {
    ReplayTimes everySecond =
        offset ->
            LongStream.range(0, 50)
                .map(i -> (offset - 1) / 100 + i)
                .mapToObj(second -> mark(100 * second, 1000 * second))
                .toList();
    long from = 250;
    long to = 250L * ReplayTimes.MARKS_MAX + 30;
    WriteTimesFile copy = new WriteTimesFile(directory);
    copy.copy(everySecond, from, to);

    ReplayClock clock = new ReplayClock(copy);
    for (long end = from + 10; end <= to; end += 10) {
      assertThat(clock.writtenMillis(end, NOW)).isEqualTo(1000 * Math.ceilDiv(end, 100));
    }
    assertThat(clock.undated()).isZero();
    assertThat(copy.firstFrom(to + 1)).isNull();
  }
}
