package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/** Tests which blocks defragmentation moves, and how much memory it reclaims. */
class BlockMoverTest {
  private static final int BYTES = 1000;

  private final SlabAllocator memory = new SlabAllocator();
  private final BlockMover mover = BlockMover.ofSparseSlabs(memory);
  private final List<Long> blocks = new ArrayList<>();

  @AfterEach
  void freeAll() {
    blocks.forEach(memory::free);
    memory.close();
  }

  /**
   * Fragments the memory: allocates many blocks, and then frees random ones until the given number
   * remain. Each remaining block is tagged with its index in the list.
   */
  private void fragment(int kept, int total) {
    for (int i = 0; i < total; i++) {
      blocks.add(memory.allocate(BYTES));
    }
    Collections.shuffle(blocks, new SplittableRandom(7));
    while (blocks.size() > kept) {
      memory.free(blocks.removeLast());
    }
    for (int i = 0; i < kept; i++) {
      Memory.putLong(blocks.get(i) + BYTES - Long.BYTES, i);
    }
    memory.trim();
  }

  @Test
  void shouldFreeAllReclaimableSlabsInOnePass() {
    fragment(2_000, 20_000);
    long used = memory.usedBytes();
    long packed = memory.reservedBytes() - memory.reclaimableBytes();
    assertThat(packed).isLessThan(memory.reservedBytes() / 8);

    blocks.replaceAll(mover::compact);
    memory.trim();

    assertThat(memory.reservedBytes()).isLessThanOrEqualTo(packed + SlabHeap.SLAB_BYTES);
    assertThat(memory.usedBytes()).isEqualTo(used);
    assertThat(mover.hits() + mover.misses()).isEqualTo(blocks.size());
    for (int i = 0; i < blocks.size(); i++) {
      assertThat(Memory.getLong(blocks.get(i) + BYTES - Long.BYTES)).isEqualTo(i);
    }
  }

  @Test
  void defragmentationShouldFreeMoreBytesThanItMoves() {
    fragment(18_000, 20_000);
    long before = memory.reservedBytes();
    blocks.replaceAll(mover::compact);
    memory.trim();
    assertThat(mover.hits() * BYTES).isPositive().isLessThan(before - memory.reservedBytes());
  }

  @Test
  void shouldMoveNothingIfNoSlabCanBeFreed() {
    fragment(5_000, 5_000);
    blocks.replaceAll(mover::compact);
    assertThat(mover.hits()).isZero();
    assertThat(memory.reclaimableBytes()).isZero();
  }

  @Test
  void shouldReuseSlabsAfterAnAbortedDefragmentation() {
    fragment(1_000, 10_000);
    long reserved = memory.reservedBytes();
    assertThat(blocks.stream().filter(mover::shouldMove).count()).isGreaterThan(800);
    while (blocks.size() < 10_000) {
      blocks.add(memory.allocate(BYTES));
    }
    assertThat(memory.reservedBytes()).isEqualTo(reserved);
  }

  @Test
  void shouldNeverMoveALargeBlock() {
    long large = memory.allocate(SizeClass.MAX_BYTES + 1);
    blocks.add(large);
    assertThat(BlockMover.ofAllSlabs(memory).compact(large)).isEqualTo(large);
  }

  @Test
  void shouldDisableHugePagesForAPartlyReleasedMemoryMapping() throws IOException {
    Assumptions.assumeTrue(Files.exists(Path.of("/sys/kernel/mm/transparent_hugepage")));
    fragment(1, 4_000);
    assertThat(flagsOfMapping(blocks.getFirst())).contains(" nh");
    while (blocks.size() < 4_000) {
      blocks.add(memory.allocate(BYTES));
    }
    assertThat(flagsOfMapping(blocks.getFirst())).contains(" hg");
  }

  private static String flagsOfMapping(long address) throws IOException {
    boolean inside = false;
    for (String line : Files.readAllLines(Path.of("/proc/self/smaps"))) {
      if (line.matches("[0-9a-f]+-[0-9a-f]+ .*")) {
        String[] range = line.split("[- ]", 3);
        inside = address < Long.parseUnsignedLong(range[1], 16);
      } else if (inside && line.startsWith("VmFlags:")) {
        return line;
      }
    }
    throw new AssertionError("no mapping holds the address");
  }
}
