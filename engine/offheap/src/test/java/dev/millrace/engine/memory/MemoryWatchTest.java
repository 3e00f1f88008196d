package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.memory.MemoryWatch.NoRoomException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MemoryWatchTest {
  private static final long LARGE_BYTES = 32L << 20;

  private final SlabAllocator memory = new SlabAllocator();

  @AfterEach
  void free() {
    memory.abandon();
  }

  private static void assertRefused(MemoryWatch.Job<?> job) {
    assertThatThrownBy(() -> MemoryWatch.run(_ -> false, job)).isInstanceOf(NoRoomException.class);
  }

  @Test
  void smallBlocksShouldBeRefusedAfterOneStep() {
    assertRefused(() -> {
      for (long bytes = 0; bytes < LARGE_BYTES; bytes += 1024) {
        long _ = memory.allocate(1024);
      }
      return true;
    });
    assertThat(memory.usedBytes()).isBetween(MemoryWatch.STEP_BYTES / 2, MemoryWatch.STEP_BYTES);
  }

  @Test
  void aLargeBlockTableOrBufferShouldBeRefusedBeforeItIsAllocated() {
    assertRefused(() -> memory.allocate(LARGE_BYTES));
    assertRefused(() -> memory.allocateBuckets(LARGE_BYTES));
    assertRefused(() -> new Region(LARGE_BYTES));
    assertThat(memory.reservedBytes()).isZero();
  }

  @Test
  void theGrowthOfABlockShouldBeRefused() {
    long block = memory.allocate(LARGE_BYTES);
    assertRefused(() -> memory.reallocate(block, 2 * LARGE_BYTES));
  }

  @Test
  void aTableShouldNotBePrefaultedForAJob() throws IOException {
    boolean isReady = MemoryWatch.run(_ -> false, () -> memory.prepare(LARGE_BYTES));
    assertThat(isReady).isTrue();
  }

  @Test
  void aStagedValueShouldNeedNoRoomForASecondCopy() throws IOException {
    try (Region staged = new Region(LARGE_BYTES)) {
      Staging.open(staged.address(), LARGE_BYTES);
      try {
        long block = MemoryWatch.run(bytes -> bytes < 1 << 20, () -> memory.allocate(LARGE_BYTES));
        assertThat(block).isNotZero();
      } finally {
        Staging.close(staged.address(), LARGE_BYTES);
      }
    }
  }

  @Test
  void aJobThatIgnoresARefusalShouldStillFail() {
    assertRefused(() -> {
      try {
        return memory.allocate(LARGE_BYTES);
      } catch (OutOfMemoryError _) {
        return 0L;
      }
    });
  }

  @Test
  void otherThreadsShouldNotBeRefused() throws IOException {
    Runnable other = () -> new Region(LARGE_BYTES).close();
    assertThat(MemoryWatch.run(_ -> false, () -> CompletableFuture.runAsync(other).join() == null))
        .isTrue();
  }
}
