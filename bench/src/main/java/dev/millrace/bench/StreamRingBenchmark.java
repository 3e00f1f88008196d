package dev.millrace.bench;

import com.lmax.disruptor.EventHandler;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.StreamEvent;
import dev.millrace.backlog.StreamRing;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures what it costs the executor to publish a new replication offset to the threads that write
 * the AOF and feed replicas.
 */
@State(Scope.Benchmark)
@SuppressWarnings("NullAway.Init")
public class StreamRingBenchmark extends Microbenchmark {
  private static final int CAPACITY = 4096;
  private static final int RECORD_BYTES = 107;
  private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private StreamRing<Object> ring;
  private final Arrivals arrivals = new Arrivals();
  private long offset;

  private record Follower(Arrivals arrivals) implements EventHandler<StreamEvent<Object>> {
    @Override
    public void onEvent(StreamEvent<Object> event, long sequence, boolean endOfBatch) {
      if (endOfBatch) {
        arrivals.set(event.offset());
      }
    }
  }

  /** Starts a ring with one consumer. */
  @Setup
  public void start() {

    ring =
        new StreamRing<>(
            Environment.SYSTEM, CAPACITY, (thread, event, failure) -> failure.printStackTrace());

    ring.addConsumer("journal", new Follower(arrivals)).timeOutAfter(() -> IDLE_NANOS);
    ring.start();
  }

  /**
   * Measures publishing an offset without waiting for the consumer. If the ring is full, a later
   * event announces the offset instead.
   */
  @Benchmark
  public boolean announce() {
    offset += RECORD_BYTES;
    return ring.tryPublishAppended(offset, 0);
  }

  /** Measures a round trip, which includes waking the sleeping consumer thread. */
  @Benchmark
  public long roundTrip() {
    offset += RECORD_BYTES;
    ring.tryPublishAppended(offset, 0);
    while (!ring.flush()) {
      Thread.onSpinWait();
    }
    return arrivals.await(offset);
  }

  /** Stops the consumer. */
  @TearDown
  public void stop() {
    ring.close();
  }
}
