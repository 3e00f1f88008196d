package dev.millrace.aof.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.core.Segment;
import dev.millrace.aof.core.SegmentIndex;
import dev.millrace.aof.format.SegmentName;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the {@link Retention} limits at production sizes, using segment metadata without real
 * files.
 */
class RetentionLimitsTest {
  private static final long MB = 1L << 20;
  private static final long GB = 1L << 30;
  private static final long SEGMENT = 64 * MB;
  private static final LogOptions AUTO = LogOptions.DEFAULTS.withBasesKept(2);

  /** An AOF on a volume that holds nothing else. */
  private static final class Volume {
    final List<Segment> segments = new ArrayList<>(List.of(new Segment(new SegmentName(0))));
    final List<BaseInfo> bases = new ArrayList<>();
    final LogOptions options;
    final long capacityBytes;
    long written;
    long nowMillis;

    Volume(LogOptions options, long capacityBytes) {
      this.options = options;
      this.capacityBytes = capacityBytes;
    }

    void write(long bytes) {
      for (long end = written + bytes; written < end; ) {
        written += SEGMENT;
        segments.getLast().seal(written, 0, 0, nowMillis);
        segments.add(new Segment(new SegmentName(written)));
        retire();
      }
    }

    void takeBase(long bytes) {
      bases.addFirst(new BaseInfo(written, Path.of("base"), bytes));
      if (bases.size() > options.basesKept()) {
        bases.removeLast();
      }
      retire();
    }

    void retire() {
      while (true) {
        Retention.Reason reason =
            Retention.reasonToRetire(
                all(), bases, written, Long.MAX_VALUE, freeBytes(), options, nowMillis);
        if (reason == null) {
          return;
        }
        long end = segments.getFirst().end(written);
        if (Retention.isBaseFirst(reason, end, bases, written, options)) {
          bases.removeLast();
        } else {
          segments.removeFirst();
        }
      }
    }

    Segment[] all() {
      return segments.toArray(Segment[]::new);
    }

    long heldBytes() {
      return written - segments.getFirst().start();
    }

    long freeBytes() {
      return capacityBytes - heldBytes() - bases.stream().mapToLong(BaseInfo::bytes).sum();
    }

    Headroom headroom(Segment segment) {
      long room = freeBytes() + Retention.bytesForReplicas(all(), bases);
      SegmentIndex index = new SegmentIndex(all());
      return Retention.headroom(segment, index, bases, written, room, options, nowMillis);
    }
  }

  private static Volume afterTwoBases(LogOptions options, long capacityBytes, long baseBytes) {
    Volume volume = new Volume(options, capacityBytes);
    volume.write(10 * GB);
    volume.takeBase(baseBytes);
    volume.write(SEGMENT);
    volume.takeBase(baseBytes);
    return volume;
  }

  @ParameterizedTest
  @CsvSource({"1, 1024", "512, 1024", "1024, 2048", "2400, 4800"})
  void defaultRetentionShouldScaleWithTheSnapshotSize(long baseMb, long keptMb) {
    Volume volume = afterTwoBases(AUTO, 100 * GB, baseMb * MB);
    assertThat(volume.heldBytes()).isEqualTo(keptMb * MB);
    assertThat(volume.bases).as("the former base takes nothing of that").hasSize(2);
  }

  @Test
  void oldSnapshotsShouldCountTowardAnExplicitRetentionSize() {
    LogOptions explicit = AUTO.withRetention(3 * GB, Long.MAX_VALUE);
    assertThat(afterTwoBases(explicit, 100 * GB, 2 * GB).heldBytes()).isEqualTo(GB);
  }

  @Test
  void defaultRetentionShouldUseAtMostHalfTheFreeSpace() {
    Volume volume = new Volume(AUTO, 8 * GB);
    for (int i = 0; i < 5; i++) {
      volume.write(GB);
      volume.takeBase(2 * GB);
    }
    assertThat(volume.bases).hasSize(1);
    assertThat(volume.heldBytes()).isBetween(2 * GB, volume.freeBytes());
    assertThat(volume.headroom(volume.segments.getLast()).setting()).isEmpty();
  }

  @Test
  void shouldReportTheRemainingRetentionSizeAndTime() {
    Volume volume =
        afterTwoBases(AUTO.withRetention(LogOptions.AUTO_RETENTION, 60_000), 100 * GB, 2 * GB);
    Segment segment = volume.segments.getLast();
    volume.write(GB);
    volume.nowMillis += 45_000;
    assertThat(volume.headroom(segment))
        .isEqualTo(new Headroom(3 * GB, 4 * GB, "aof-retention-size", 15_000, 60_000));
  }

  @Test
  void aSegmentShouldNotBeDeletedEarlierThanPredicted() {
    int deleted = 0;
    for (long seed = 0; seed < 200; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      long size = random.nextBoolean() ? LogOptions.AUTO_RETENTION : random.nextLong(6 * GB);
      long baseBytes = random.nextLong(MB, 2 * GB);
      Volume volume =
          new Volume(AUTO.withRetention(size, Long.MAX_VALUE), random.nextLong(8 * GB, 20 * GB));
      volume.takeBase(baseBytes);
      for (int step = 0; step < 200; step++) {
        Segment oldest = volume.segments.getFirst();
        long headroom = volume.headroom(oldest).bytes();
        volume.write(SEGMENT);
        if (random.nextInt(10) == 0 || volume.written - volume.bases.getFirst().offset() > GB) {
          volume.takeBase(baseBytes);
        }
        if (!volume.segments.contains(oldest)) {
          deleted++;
          assertThat(headroom).as("seed %d", seed).isLessThan(SEGMENT);
        }
      }
    }
    assertThat(deleted).isGreaterThan(1000);
  }

  @ParameterizedTest
  @CsvSource({"64, 1999, true", "65, 0, false", "1, 2000, false"})
  void anAofInMemoryShouldKeepTwoSecondsUpToItsSize(long heldMb, long ageMillis, boolean isKept) {
    Segment[] segments = {new Segment(new SegmentName(GB)), new Segment(new SegmentName(GB + MB))};
    segments[0].seal(GB + MB, 0, 0, 0);

    assertThat(Retention.reasonToRetireInMemory(segments, GB + heldMb * MB, ageMillis) == null)
        .isEqualTo(isKept);
  }

  @Test
  void anAofInMemoryShouldKeep256MegabytesForAConnectedReplica() {
    assertThat(Retention.exceedsMemoryLimit(GB, GB + 256 * MB)).isFalse();
    assertThat(Retention.exceedsMemoryLimit(GB, GB + 256 * MB + 1)).isTrue();
  }
}
