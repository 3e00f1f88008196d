package dev.millrace.engine.persistence.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.Pauses.Held;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DiskPressureTest {
  private static final long MILLI = 1_000_000;

  private final Disk disk = new Disk();
  private long now;
  private final DiskPressure pressure = new DiskPressure(disk, () -> now);

  private static final class Disk implements DiskPressure.Progress {
    long appended;
    long written;
    boolean room = true;
    boolean awaited;
    boolean repliesWait;

    @Override
    public long appendedOffset() {
      return appended;
    }

    @Override
    public long writtenOffset() {
      return written;
    }

    @Override
    public boolean repliesPaceWriters() {
      return repliesWait;
    }

    @Override
    public boolean hasRoom() {
      return room;
    }

    @Override
    public void awaitWrites(boolean value) {
      awaited = value;
    }
  }

  private void write() {
    disk.appended++;
    pressure.published();
  }

  @Test
  void aCrashShouldLoseAtMostTenMillisecondsOfWrites() {
    SplittableRandom random = new SplittableRandom(1);
    List<Long> acknowledgedAt = new ArrayList<>();
    for (int round = 0; round < 50_000; round++) {
      now += random.nextInt(50) == 0 ? random.nextLong(300 * MILLI) : random.nextLong(MILLI / 5);
      if (pressure.held(now) == Held.NOTHING) {
        now += random.nextLong(MILLI);
        write();
        acknowledgedAt.add(now);
      }
      if (random.nextInt(40) == 0) {
        disk.written =
            random.nextBoolean() ? disk.appended : random.nextLong(disk.written, disk.appended + 1);
      }

      if (disk.written < disk.appended) {
        assertThat(acknowledgedAt.getLast() - acknowledgedAt.get((int) disk.written))
            .isLessThan(10 * MILLI);
      }
    }
    assertThat(disk.appended).isGreaterThan(5_000);
    assertThat(pressure.stalls()).isGreaterThan(100);
  }

  @Test
  void aSmallAofLagShouldNotStallWrites() {
    for (int millis = 0; millis < 1000; millis++) {
      now += MILLI;
      disk.written = Math.max(0, disk.appended - 5);
      assertThat(pressure.held(now)).isEqualTo(Held.NOTHING);
      write();
    }
  }

  @Test
  void shouldMeasureTheDurationOfAWriteStall() {
    write();
    now += 20 * MILLI;
    assertThat(pressure.held(now)).isEqualTo(Held.DATA_WRITES);
    assertThat(disk.awaited).isTrue();
    now += 30 * MILLI;
    assertThat(pressure.currentStallNanos()).isEqualTo(30 * MILLI);

    disk.written = disk.appended;

    assertThat(pressure.held(now)).isEqualTo(Held.NOTHING);
    assertThat(disk.awaited).isFalse();
    assertThat(pressure.currentStallNanos()).isZero();
    assertThat(pressure.totalStallNanos()).isEqualTo(30 * MILLI);
    assertThat(pressure.stalls()).isOne();
  }

  @Test
  void writersThatWaitForTheirRepliesShouldCountAsAStallButNotBePaused() {
    disk.repliesWait = true;
    write();
    now += 20 * MILLI;

    assertThat(pressure.held(now)).isEqualTo(Held.NOTHING);
    assertThat(pressure.stalls()).isOne();
  }

  @Test
  void l7_shouldStallAllWritesWhileBuffersAreFull() {
    disk.room = false;
    disk.repliesWait = true;

    assertThat(pressure.held(now)).isEqualTo(Held.ALL_WRITES);
  }
}
