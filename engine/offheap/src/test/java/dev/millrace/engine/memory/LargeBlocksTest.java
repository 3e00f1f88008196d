package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that large blocks share memory mappings, keep their contents and do not leak. */
class LargeBlocksTest {
  private static final long KIB = 1024;
  private static final long MIB = 1024 * KIB;

  private final long mappedBefore = Pages.mappedBytes();
  private final PreparedPages prepared = new PreparedPages(Environment.SYSTEM);
  private final LargeBlocks blocks = new LargeBlocks(prepared);

  private record Block(long address, long bytes, long mark) {}

  @AfterEach
  void shouldLeaveNothingMapped() {
    blocks.unmapAll();
    prepared.close();
    assertThat(Pages.mappedBytes()).isEqualTo(mappedBefore);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void shouldKeepBlocksIntactUnderRandomAllocateFreeAndResize(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Block> live = new ArrayList<>();
    long expected = 0;
    for (int step = 0; step < 4_000; step++) {
      int dice = random.nextInt(100);
      boolean growing = step / 1000 % 2 == 0;
      if (live.isEmpty() || dice < (growing ? 50 : 25)) {
        long bytes = randomBytes(random);
        Block block = new Block(blocks.allocate(bytes, BlockUse.ZEROS), bytes, random.nextLong());
        assertThat(LargeBlocks.isLarge(block.address)).isTrue();
        assertThat(Memory.rawLong(block.address)).isZero();
        assertThat(Memory.rawLong(lastLong(block))).isZero();
        live.add(mark(block));
        expected += LargeBlocks.pageBytesFor(bytes);
      } else {
        int index = random.nextInt(live.size());
        Block block = live.get(index);
        verify(block, seed, step);
        expected -= LargeBlocks.pageBytesFor(block.bytes);
        if (dice < 75) {
          blocks.free(block.address);
          live.set(index, live.getLast());
          live.removeLast();
        } else {
          long bytes = randomBytes(random);
          Block resized = new Block(blocks.reallocate(block.address, bytes), bytes, block.mark);
          assertThat(Memory.rawLong(resized.address)).isEqualTo(block.mark);
          if (bytes >= block.bytes) {
            assertThat(Memory.rawLong(resized.address + (lastLong(block) - block.address)))
                .isEqualTo(~block.mark);
          }
          live.set(index, mark(resized));
          expected += LargeBlocks.pageBytesFor(bytes);
        }
      }
      assertThat(blocks.reservedBytes()).as("seed %d step %d", seed, step).isEqualTo(expected);
    }
    for (Block block : live) {
      verify(block, seed, -1);
      blocks.free(block.address);
    }
    blocks.trim();
    assertThat(blocks.reservedBytes()).isZero();
    assertThat(Pages.mappedBytes()).isEqualTo(mappedBefore);
  }

  private static long randomBytes(SplittableRandom random) {
    long max = random.nextInt(40) == 0 ? 20 * MIB : 300 * KIB;
    return SizeClass.MAX_BYTES + 1 + random.nextLong(max);
  }

  private static long lastLong(Block block) {
    return block.address + (block.bytes - Long.BYTES & -Long.BYTES);
  }

  private static Block mark(Block block) {
    Memory.rawPutLong(block.address, block.mark);
    Memory.rawPutLong(lastLong(block), ~block.mark);
    return block;
  }

  private static void verify(Block block, long seed, int step) {
    assertThat(Memory.rawLong(block.address))
        .as("seed %d step %d", seed, step)
        .isEqualTo(block.mark);
    assertThat(Memory.rawLong(lastLong(block))).isEqualTo(~block.mark);
  }

  @Test
  @Tag("slow")
  void manyBlocksShouldShareFewMappings() throws IOException {
    SharedRegions regions = new SharedRegions();
    SplittableRandom random = new SplittableRandom(4);
    long before = mappings();
    long[] addresses = new long[200_000];
    for (int i = 0; i < addresses.length; i++) {
      addresses[i] = regions.take(33 * KIB + random.nextLong(267 * KIB), BlockUse.ZEROS);
    }
    assertThat(addresses).doesNotHaveDuplicates();
    assertThat(mappings() - before).isLessThan(1200);
    // Free and reallocate 90 % of the blocks. The number of memory mappings must stay low, because
    // the new blocks reuse the freed space.
    for (int i = 0; i < addresses.length; i++) {
      if (random.nextInt(10) > 0) {
        regions.free(addresses[i], Pages.PAGE_BYTES);
        addresses[i] = regions.take(Pages.roundUp(33 * KIB), BlockUse.ZEROS);
      }
    }
    assertThat(mappings() - before).isLessThan(1200);
    regions.unmapAllBut(blocks.loans());
    assertThat(mappings() - before).isLessThan(10);
  }

  private static long mappings() throws IOException {
    try (Stream<String> lines = Files.lines(Path.of("/proc/self/maps"))) {
      return lines.count();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {40 * KIB, 200 * KIB, 250 * KIB})
  void shouldReuseAndZeroTheMostRecentlyFreedBlock(long bytes) {
    long freed = blocks.allocate(200 * KIB, BlockUse.ZEROS);
    Memory.rawFill(freed, 200 * KIB, (byte) 7);
    blocks.free(freed);
    long block = blocks.allocate(bytes, BlockUse.ZEROS);
    assertThat(block).isEqualTo(freed);
    long grown = blocks.reallocate(block, 250 * KIB);
    for (long at = 0; at < 250 * KIB; at += Long.BYTES) {
      assertThat(Memory.rawLong(grown + at)).isZero();
    }
  }

  @Test
  void shouldMoveAGrowingBlockOnlyWhenItsSizeDoubles() {
    long block = blocks.allocate(33 * KIB, BlockUse.ZEROS);
    int moves = 0;
    for (long bytes = 34 * KIB; bytes < 12 * MIB; bytes += KIB) {
      long grown = blocks.reallocate(block, bytes);
      moves += grown == block || bytes > 8 * MIB ? 0 : 1;
      block = grown;
    }
    assertThat(moves).isLessThanOrEqualTo(6);
  }

  @Test
  void shrinkingABlockShouldReleaseAddressSpace() {
    for (int i = 0; i < 200; i++) {
      long block = blocks.allocate(i % 2 == 0 ? 7 * MIB : 12 * MIB, BlockUse.ZEROS);
      Memory.rawPutLong(block, i);
      long shrunk = blocks.reallocate(block, 40 * KIB);
      assertThat(Memory.rawLong(shrunk)).isEqualTo(i);
    }
    // Two regions stay mapped. One holds the shrunken blocks. The other is empty, and is kept for
    // future large blocks.
    assertThat(Pages.mappedBytes() - mappedBefore).isLessThanOrEqualTo(128 * MIB);
  }
}
