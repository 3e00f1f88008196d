package dev.millrace.engine.command.sort;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import java.lang.management.ManagementFactory;
import java.util.Comparator;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** SORT must work off-heap: it may sort millions of elements, and the Java heap is small. */
class SorterTest {
  private static final int ELEMENTS = 20_000;

  @Test
  void shouldSortWithoutAllocatingElementsOnTheHeap() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    try (SlabAllocator memory = new SlabAllocator()) {
      long minAllocated = Long.MAX_VALUE;
      // Repeat until the sort is JIT-compiled. Until then, each memory access allocates short-lived
      // objects.
      for (int round = 0; round < 8 && minAllocated > 16 * ELEMENTS; round++) {
        long before = threads.getCurrentThreadAllocatedBytes();
        sort(memory);
        minAllocated = Math.min(minAllocated, threads.getCurrentThreadAllocatedBytes() - before);
      }
      assertThat(minAllocated).isLessThanOrEqualTo(16 * ELEMENTS);
      assertThat(memory.usedBytes()).isZero();
    }
  }

  @Test
  void aLimitedSortShouldGiveTheBeginningOfAStableSort() {
    SplittableRandom random = new SplittableRandom(6);
    try (SlabAllocator memory = new SlabAllocator()) {
      TextStore texts = new TextStore(memory);
      Sorter sorter = new Sorter(memory, texts);
      Element element = new Element();
      for (int size = 0; size < 100; size++) {
        int[] weights = random.ints(size, 0, 10).toArray();
        for (int i = 0; i < size; i++) {
          element.number(i);
          sorter.add(element);
          element.number(weights[i]);
          sorter.setTextWeight(i, element);
        }
        int wanted = random.nextInt(size + 1);
        sorter.sort(true, true, false, false, wanted);
        assertThat(
                IntStream.range(0, wanted)
                    .map(i ->
                        (int) Decimal.parse(texts.address(sorter.position(i)), sorter.length(i))))
            .isEqualTo(
                IntStream.range(0, size)
                    .boxed()
                    .sorted(Comparator.comparingInt(i -> weights[i]))
                    .limit(wanted)
                    .toList());
        sorter.clear();
        texts.clear();
      }
    }
  }

  private static void sort(SlabAllocator memory) {
    SplittableRandom random = new SplittableRandom(5);
    TextStore texts = new TextStore(memory);
    Sorter sorter = new Sorter(memory, texts);
    Element element = new Element();
    Element weight = new Element();
    for (int i = 0; i < ELEMENTS; i++) {
      element.number(i);
      sorter.add(element);
      weight.number(random.nextInt(1000));
      sorter.setNumericWeight(i, weight);
    }
    sorter.sort(false, true, false, false, ELEMENTS);
    assertThat(sorter.size()).isEqualTo(ELEMENTS);
    sorter.clear();
    texts.clear();
  }
}
