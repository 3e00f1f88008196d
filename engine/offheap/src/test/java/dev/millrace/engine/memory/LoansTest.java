package dev.millrace.engine.memory;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a borrowed block stays valid even if its owner frees it. The memory is released when
 * the {@link Loan} is returned.
 */
class LoansTest {
  private static final long BYTES = 40_000;
  private static final long MIB = 1 << 20;

  private final long mappedBefore = Pages.mappedBytes();
  private final SlabAllocator memory = new SlabAllocator();

  private record Borrowed(Loan loan, long block, long mark) {
    void giveBack() {
      assertThat(Memory.rawLong(block)).isEqualTo(mark);
      loan.release();
    }
  }

  @AfterEach
  void shouldLeaveNothingMapped() {
    memory.abandon();
    assertThat(Pages.mappedBytes()).isEqualTo(mappedBefore);
  }

  private long marked(long bytes, long mark) {
    long block = memory.allocate(bytes);
    Memory.putLong(block, mark);
    return block;
  }

  private Borrowed borrow(long block) {
    return new Borrowed(requireNonNull(memory.lend(block)), block, Memory.getLong(block));
  }

  @Test
  void l3_aBorrowedBlockShouldSurviveRandomOperations() {
    SplittableRandom random = new SplittableRandom(20261225);
    List<Long> owned = new ArrayList<>();
    List<Borrowed> borrowed = new ArrayList<>();
    for (int step = 0; step < 5_000; step++) {
      int dice = random.nextInt(4);
      if (owned.size() < 5) {
        owned.add(marked(BYTES, random.nextLong()));
      } else if (dice == 0) {
        memory.free(owned.remove(random.nextInt(owned.size())));
      } else if (dice == 1) {
        borrowed.add(borrow(owned.get(random.nextInt(owned.size()))));
      } else if (dice == 2 && !borrowed.isEmpty()) {
        borrowed.remove(random.nextInt(borrowed.size())).giveBack();
      } else {
        memory.freeReturnedLoans();
      }
      for (long block : owned) {
        assertThat(memory.isLent(block))
            .isEqualTo(borrowed.stream().anyMatch(each -> each.block == block));
      }
    }
    owned.forEach(memory::free);
    assertThat(memory.usedBytes()).isZero();
    borrowed.forEach(Borrowed::giveBack);
    memory.freeReturnedLoans();
    assertThat(memory.reservedBytes()).isZero();
  }

  @ParameterizedTest
  @ValueSource(longs = {BYTES, 10 * MIB})
  void l3_discardingAnAllocatorShouldFreeAllMemoryExceptBorrowedBlocks(long bytes) {
    Borrowed kept = borrow(marked(bytes, 1));
    Borrowed freed = borrow(marked(bytes, 2));
    memory.free(freed.block);
    long needed = Pages.mappedBytes();
    marked(2 * MIB, 3);
    marked(12 * MIB, 4);

    SlabAllocator former = new SlabAllocator();
    memory.exchange(former);
    former.abandon();

    assertThat(Pages.mappedBytes()).isGreaterThan(mappedBefore).isLessThanOrEqualTo(needed);
    kept.giveBack();
    freed.giveBack();
    assertThat(Pages.mappedBytes()).isEqualTo(mappedBefore);
  }

  @Test
  void l7_theNumberOfBorrowedBlocksShouldBeBounded() {
    List<Borrowed> borrowed = new ArrayList<>();
    for (int i = 0; i < Loans.BLOCKS_MAX; i++) {
      borrowed.add(borrow(marked(BYTES, i)));
    }
    long another = marked(BYTES, -1);
    assertThat(memory.lend(another)).isNull();
    borrowed.removeLast().giveBack();
    borrowed.add(borrow(another));
    borrowed.forEach(Borrowed::giveBack);
  }

  @Test
  void smallBlocksCannotBeBorrowed() {
    assertThat(memory.lend(marked(100, 1))).isNull();
  }

  @Test
  void aClosedAllocatorShouldKeepThePagesOfOnlyTheBlocksThatAreStillLent() {
    SlabAllocator old = new SlabAllocator();
    // The page with a block's header stays.
    long bytes = BYTES + 2 * Pages.PAGE_BYTES;
    long[] blocks = {old.allocate(bytes), old.allocate(bytes), old.allocate(bytes)};
    int at = (int) bytes / 2;
    for (long block : blocks) {
      Memory.putLong(block + at, 7);
    }
    Loan stalled = requireNonNull(old.lend(blocks[0]));
    Loan slow = requireNonNull(old.lend(blocks[1]));

    old.abandon();
    assertThat(Memory.rawLong(blocks[1] + at)).isEqualTo(7);
    assertThat(Memory.rawLong(blocks[2] + at)).as("a page that was given back").isZero();

    slow.release();
    assertThat(Memory.rawLong(blocks[0] + at)).isEqualTo(7);
    assertThat(Memory.rawLong(blocks[1] + at)).isZero();
    stalled.release();
  }
}
