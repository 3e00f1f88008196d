package dev.millrace.bench;

import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.ReplyBuffer;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.protocol.ReplySink;
import dev.millrace.engine.protocol.ReplyWriter;
import dev.millrace.engine.protocol.RequestBuffer;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures encoding replies into pooled buffers, including their return to the pool. Results are
 * per reply.
 */
public class ReplyBenchmark extends Microbenchmark {
  private static final int BATCH = 64;

  /** A sink that discards replies immediately. */
  private static final class Drain implements ReplySink {
    private long bytes;

    @Override
    public void send(
        @Nullable ReplyBuffer first, @Nullable RequestBuffer completes, boolean closeAfter) {
      if (first != null) {
        bytes += first.chainBytes();
        first.discardChain();
      }
    }

    @Override
    public void released(int released) {
      throw new AssertionError("only replies with an address tell their sink");
    }
  }

  private final Drain drain = new Drain();
  private final ReplyPool pool = new ReplyPool();
  private final ReplyWriter replies = new ReplyWriter(pool, drain);
  private final Region value = Requests.offHeap(new byte[Requests.VALUE_BYTES]);

  /** {@code +OK}, the reply to SET. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public long ok() {
    for (int i = 0; i < BATCH; i++) {
      replies.ok();
    }
    return flushed();
  }

  /** A 64-byte bulk string, the reply to GET. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public long bulk() {
    for (int i = 0; i < BATCH; i++) {
      replies.bulk(value.address(), Requests.VALUE_BYTES);
    }
    return flushed();
  }

  /** An integer, the reply to INCR. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public long integer() {
    for (int i = 0; i < BATCH; i++) {
      replies.integer(1_234_567L + i);
    }
    return flushed();
  }

  /**
   * Flushes after every reply, to measure the cost of taking a buffer from the pool and returning
   * it.
   */
  @Benchmark
  public long okAlone() {
    replies.ok();
    return flushed();
  }

  private long flushed() {
    replies.flush(null, false);
    return drain.bytes;
  }

  /** Unmaps everything. */
  @TearDown
  public void close() {
    pool.close();
    value.close();
  }
}
