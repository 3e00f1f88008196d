package dev.millrace.engine.persistence.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.recovery.WriteTimesFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the file records the replication offset at the end of every second. */
class WriteTimesFileTest {
  private static final TimeMark.Origin MASTER = TimeMark.Origin.MASTER;

  @TempDir Path directory;

  @Test
  void shouldKnowTheOffsetAtTheEndOfEverySecond() throws IOException {
    SplittableRandom random = new SplittableRandom(7);
    long[] now = {1_000_000};
    List<TimeMark> marks = new ArrayList<>();
    WriteBursts bursts = new WriteBursts(() -> now[0], () -> now[0], marks::add);
    TreeMap<Long, Long> model = new TreeMap<>();
    long offset = 0;
    for (int round = 0; round < 2000; round++) {
      now[0] += random.nextInt(random.nextInt(50) == 0 ? 100_000 : 60);
      offset += random.nextInt(3);
      bursts.observe(offset, MASTER);
      model.put(now[0] / 1000, offset);
    }
    bursts.endBurst();
    WriteTimesFile file = new WriteTimesFile(directory);
    for (TimeMark mark : marks) {
      file.append(mark, 0);
    }

    List<TimeMark> stored = file.read(0, Integer.MAX_VALUE);

    model.forEach((second, end) ->
        assertThat(
                stored.stream()
                    .filter(mark -> mark.millis() / 1000 <= second)
                    .mapToLong(TimeMark::offset)
                    .max()
                    .orElse(0))
            .isEqualTo(end));
  }

  @Test
  void shouldForgetTheTimesOfDiscardedWrites() throws IOException {
    WriteTimesFile file = new WriteTimesFile(directory);
    file.append(new TimeMark(0, 1000, MASTER), 0);
    file.append(new TimeMark(200, 1500, MASTER), 0);
    file.append(new TimeMark(300, 2500, MASTER), 0);
    file.append(new TimeMark(100, 9000, MASTER), 0);

    assertThat(file.read(1, 10))
        .containsExactly(new TimeMark(100, 1500, MASTER), new TimeMark(100, 9000, MASTER));
  }

  @Test
  void aFormerMasterShouldNotClaimThatNothingWasWrittenUntilItsDiscardedWrites()
      throws IOException {
    WriteTimesFile file = new WriteTimesFile(directory);
    TimeMark lastShared = new TimeMark(100, 1500, MASTER);
    TimeMark received = new TimeMark(100, 9000, TimeMark.Origin.RECEIPT);
    file.append(lastShared, 0);
    file.append(new TimeMark(100, 7000, MASTER), 0);
    file.append(new TimeMark(200, 7000, MASTER), 0);

    file.append(received, 0);

    assertThat(file.read(0, 10)).containsExactly(lastShared, received);
  }
}
