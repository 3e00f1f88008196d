package dev.millrace.aof.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.millrace.aof.LogFixture;
import dev.millrace.aof.MemoryLedger;
import dev.millrace.aof.MemoryStore;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.LateSteps;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.RecoveredLog;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.SegmentIndex;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class SegmentIndexTest {
  private static final long FIRST = 100;

  private final SplittableRandom random = new SplittableRandom(1);

  /** Sealed segments, half of them compressed, and then an open one. */
  private List<Segment> segments(int sealed) {
    List<Segment> all = new ArrayList<>();
    long start = FIRST;
    for (int i = 0; i < sealed; i++) {
      Segment segment = new Segment(new SegmentName(start));
      long bytes = random.nextLong(2, 200);
      start += bytes;
      segment.seal(start, 0, 0, 0);
      all.add(random.nextBoolean() ? segment : segment.compressed(random.nextLong(1, bytes)));
    }
    all.add(new Segment(new SegmentName(start)));
    return all;
  }

  @Test
  void shouldAgreeWithAScanOfAllSegments() {
    for (int sealed = 0; sealed < 20; sealed++) {
      List<Segment> list = segments(sealed);
      Segment[] all = list.toArray(Segment[]::new);
      SegmentIndex index = new SegmentIndex(all);
      long end = list.getLast().start() + 50;
      for (long from = 0; from < end; from++) {
        long offset = from;
        long to = random.nextLong(end);
        assertThat(index.find(from))
            .isSameAs(
                list.reversed().stream().filter(s -> s.start() <= offset).findFirst().orElse(null));
        assertThat(index.storedBytes(from, to))
            .isCloseTo(Retention.storedBytes(all, from, to), within(2L));
      }
    }
  }

  /** With a scan for each lookup, this exceeds the timeout many times over. */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void theHeadroomOfManyReplicasShouldNotScanAllSegmentsForEach() throws IOException {
    List<Segment> all = segments(500_000);
    long end = all.getLast().start();
    SegmentedLog log =
        LogFixture.open(new MemoryStore(), new MemoryLedger(List.of()), LogOptions.DEFAULTS);
    LogFixture.catalogOf(log)
        .replace(_ ->
            new RecoveredLog(
                Manifest.EMPTY,
                false,
                all,
                List.of(),
                false,
                FIRST,
                0,
                new CRC32C(),
                log.recovery(),
                new LateSteps()));

    for (Segment segment : all) {
      long offset = segment.start();
      Headroom retained = Check.present(log.retention().headroom(offset, end), "headroom");
      Headroom inGrace =
          Check.present(log.retention().headroom(new Claim(offset, offset), end), "headroom");
      assertThat(inGrace.bytes()).isEqualTo(retained.bytes());
    }
  }
}
