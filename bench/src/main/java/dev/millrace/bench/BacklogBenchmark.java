package dev.millrace.bench;

import dev.millrace.backlog.Backlog;
import dev.millrace.engine.memory.Region;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures appending SET commands to the backlog. Like the executor, it publishes in batches, here
 * of 16 commands. Includes block allocation and trimming. The baseline is a copy into a circular
 * array.
 */
public class BacklogBenchmark extends Microbenchmark {
  private static final int ROUND = 16;
  private static final int BLOCK_BYTES = 1 << 20;
  private static final long RETAIN_BYTES = 1L << 20;
  private static final long LIMIT_BYTES = 64L << 20;

  private final Backlog backlog = new Backlog(0, RETAIN_BYTES, BLOCK_BYTES, LIMIT_BYTES);
  private final byte[] recordOnHeap = Requests.set(42);
  private final Region record = Requests.offHeap(recordOnHeap);
  private final byte[] window = new byte[2 * BLOCK_BYTES];
  private int at;

  /** The time per appended command. */
  @Benchmark
  @OperationsPerInvocation(ROUND)
  public long append() {
    for (int i = 0; i < ROUND; i++) {
      backlog.append(record.address(), record.bytes());
    }
    backlog.publish();
    return backlog.appendedOffset();
  }

  /** Baseline. */
  @Benchmark
  @OperationsPerInvocation(ROUND)
  public int arrayCopy() {
    for (int i = 0; i < ROUND; i++) {
      if (at + recordOnHeap.length > window.length) {
        at = 0;
      }
      System.arraycopy(recordOnHeap, 0, window, at, recordOnHeap.length);
      at += recordOnHeap.length;
    }
    return at;
  }

  /** Unmaps everything. */
  @TearDown
  public void close() {
    backlog.close();
    record.close();
  }
}
