package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.backlog.Environment;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the memory mappings that a background thread creates in advance. They must be handed out on
 * request, and must never leak.
 */
class PreparedPagesTest {
  private static final long CHUNK = Pages.HUGE_PAGE_BYTES;

  private final long mappedBefore = Pages.mappedBytes();
  private final PreparedPages pages = new PreparedPages(Environment.SYSTEM);

  @AfterEach
  void shouldLeaveNothingMapped() {
    pages.close();
    assertThat(Pages.mappedBytes()).isEqualTo(mappedBefore);
  }

  @Test
  void shouldReturnThePreparedMappingWithoutMappingAgain() {
    pages.prepare(20 * CHUNK);
    awaitMapped(20 * CHUNK);
    long address = pages.take(20 * CHUNK);
    awaitMapped(20 * CHUNK);
    assertThat(address % CHUNK).isZero();
    for (long at = 0; at < 20 * CHUNK; at += 8) {
      assertThat(Memory.rawLong(address + at)).isZero();
    }
    Pages.unmap(address, 20 * CHUNK);
  }

  @Test
  void shouldMapMemoryOnDemandIfTheRequestedSizeIsNotPrepared() {
    pages.prepare(200 * CHUNK);
    long early = pages.take(200 * CHUNK);
    pages.prepare(CHUNK);
    long other = pages.take(2 * CHUNK);
    assertThat(early).isNotZero();
    assertThat(other).isNotZero();
    Pages.unmap(early, 200 * CHUNK);
    Pages.unmap(other, 2 * CHUNK);
  }

  @Test
  void shouldKeepAtMostThreePreparedMappings() {
    for (int chunks = 1; chunks <= 40; chunks++) {
      pages.prepare(chunks * CHUNK);
      pages.prepare(chunks * CHUNK);
    }
    awaitMapped((38 + 39 + 40) * CHUNK);
  }

  @Test
  void shouldReleaseMappingsStillBeingPreparedOnClose() {
    for (int round = 0; round < 100; round++) {
      pages.prepare(500 * CHUNK);
      pages.prepare(CHUNK);
      // A background thread is now mapping the memory. Vary the delay, so that close() interrupts
      // that work at a different point each time.
      LockSupport.parkNanos(round * 50_000L);
      pages.close();
      assertThat(Pages.mappedBytes()).as("after round %d", round).isEqualTo(mappedBefore);
    }
  }

  private void awaitMapped(long bytes) {
    await().until(() -> Pages.mappedBytes() - mappedBefore == bytes);
  }
}
