package dev.millrace.bench;

import dev.millrace.bench.comparison.Percentile;
import dev.millrace.bench.comparison.Table;
import dev.millrace.engine.memory.Pages;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how long it takes to copy 1,000 bytes from memory that has not been accessed for a long
 * time. Every snapshot makes such copies, so this is a lower bound for its cost. On some virtual
 * machines, the copies are most of that cost.
 *
 * <p>One thread copies at the pace of a rate-limited snapshot. No server or file is involved.
 */
@Command(
    name = "bench/cold-copies",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    showDefaultValues = true,
    description = "Measure the speed of copying memory that has been idle for a long time.")
public final class ColdCopies implements Callable<Integer> {
  private static final long SEED = 20_26;
  private static final int COPY_BYTES = 1000;
  private static final int COPIES_PER_MILLI = 32;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int DIGITS = 3;

  @Option(
      names = "--megabytes",
      split = ",",
      description = "Megabytes to copy; 2 MB stay in the CPU caches and do not get cold.")
  private List<Integer> megabytes = List.of(2, 1024, 4096);

  @Option(names = "--seconds", description = "Duration of each measurement.")
  private int seconds = 15;

  @Option(names = "--cold-seconds", description = "Idle time before each copy.")
  private int coldSeconds = 10;

  @Override
  public Integer call() throws InterruptedException {
    Table table = new Table();
    for (int size : megabytes) {
      for (boolean huge : new boolean[] {true, false}) {
        Histogram nanos = measure((long) size << 20, huge);
        table.contender(size + " MB, " + (huge ? "huge" : "small") + " pages");
        table.count("copies", nanos.getTotalCount());
        table.decimal("mean, µs", nanos.getMean() / 1e3);
        for (Percentile each : Percentile.values()) {
          table.decimal(each.title + ", µs", each.of(nanos) / 1e3);
        }
      }
    }
    System.out.print(table.markdown("Copies of " + COPY_BYTES + " bytes."));
    return 0;
  }

  private Histogram measure(long bytes, boolean huge) throws InterruptedException {
    long address = Pages.mapAligned(bytes, Pages.HUGE_PAGE_BYTES);
    try {
      if (huge) {
        Pages.adviseHuge(address, bytes);
      }
      MemorySegment memory = MemorySegment.ofAddress(address).reinterpret(bytes);
      memory.fill((byte) 1);
      TimeUnit.SECONDS.sleep(coldSeconds);
      return copy(memory);
    } finally {
      Pages.unmap(address, bytes);
    }
  }

  private Histogram copy(MemorySegment memory) {
    SplittableRandom random = new SplittableRandom(SEED);
    MemorySegment to = MemorySegment.ofArray(new byte[COPY_BYTES]);
    Histogram nanos = new Histogram(LONGEST_NANOS, DIGITS);
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (System.nanoTime() < end) {
      for (int i = 0; i < COPIES_PER_MILLI; i++) {
        long from = random.nextLong(memory.byteSize() - COPY_BYTES);
        long start = System.nanoTime();
        MemorySegment.copy(memory, from, to, 0, COPY_BYTES);
        nanos.recordValue(Math.min(LONGEST_NANOS, System.nanoTime() - start));
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    return nanos;
  }
}
