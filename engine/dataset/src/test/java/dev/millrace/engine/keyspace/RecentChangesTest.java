package dev.millrace.engine.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RecentChangesTest {
  private final SplittableRandom random = new SplittableRandom(1);
  private final RecentChanges changes = new RecentChanges();

  @BeforeEach
  void begin() {
    changes.settle(0, 0);
  }

  private long read(long hash) {
    changes.read(hash);
    return changes.takeSeenOffset();
  }

  @Test
  void aReadShouldNeverDependOnLessThanAnUnwrittenChangeOfItsKey() {
    long[] hashes = random.longs(20_000).toArray();
    Map<Long, Long> ends = new HashMap<>();
    long written = 0;
    for (long end = 1; end <= 2000; end++) {
      for (int left = random.nextInt(50); left > 0; left--) {
        long hash = hashes[random.nextInt(hashes.length)];
        changes.changed(hash);
        ends.put(hash, end);
        assertThat(read(hash)).isEqualTo(RecentChanges.UNSETTLED);
      }
      written = random.nextInt(100) == 0 ? random.nextLong(written, end) : written;
      changes.settle(end, written);
      for (int left = 50; left > 0; left--) {
        long hash = hashes[random.nextInt(hashes.length)];
        assertThat(Math.max(read(hash), written)).isBetween(ends.getOrDefault(hash, 0L), end);
      }
    }
  }

  @Test
  void fewerThanOneInTwoHundredOtherKeysShouldBeMistakenWhileFiveThousandAreUnwritten() {
    for (long end = 1; end <= 100; end++) {
      random.longs(5000).forEach(changes::changed);
      changes.settle(end, end == 100 ? 99 : end);
    }
    assertThat(random.longs(100_000).filter(hash -> read(hash) > 99).count()).isLessThan(500);
  }

  @Test
  void aChangeToAllKeysShouldEndTheOffsetsOfAnEarlierHistory() {
    changes.changed(7);
    changes.settle(1000, 0);
    changes.changedAll();
    assertThat(read(8)).isEqualTo(RecentChanges.UNSETTLED);
    changes.settle(10, 0);
    assertThat(read(7)).isEqualTo(10);
    assertThat(read(8)).isEqualTo(10);
  }

  @Test
  void aReadOfAllKeysShouldDependOnTheLastChangeThatCounts() {
    changes.changed(7);
    changes.settle(10, 0);
    changes.ignore(true);
    changes.changed(8);
    changes.settle(20, 0);
    changes.readAll();
    assertThat(changes.takeSeenOffset()).isEqualTo(10);
  }
}
