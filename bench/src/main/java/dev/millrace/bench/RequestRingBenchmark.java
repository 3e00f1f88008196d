package dev.millrace.bench;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.memory.SpareRegions;
import dev.millrace.engine.net.RequestBatch;
import dev.millrace.engine.pipeline.RequestRing;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures handing a batch from an I/O thread to the executor, both one batch at a time and in
 * bursts. The baseline is the JDK's bounded queue.
 */
@SuppressWarnings("NullAway.Init")
public class RequestRingBenchmark extends Microbenchmark {
  private static final int BURST = 64;
  private static final int CAPACITY = 4096;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The ring, with a consumer thread that acts as the executor. */
  @State(Scope.Benchmark)
  public static class Ring {
    private final RequestRing ring = new RequestRing(Environment.SYSTEM, CAPACITY);
    private final RequestBatch batch = new RequestBatch(new SpareRegions());
    private final Arrivals arrivals = new Arrivals();
    private Thread consumer;
    private volatile boolean stopped;
    private long offered;

    /** Starts the consumer. */
    @Setup
    public void start() {

      consumer = Thread.ofPlatform().name("executor").daemon(true).start(this::consume);
    }

    private void consume() {
      while (!stopped) {
        ring.await(System.nanoTime() + POLL_NANOS, true);
        int taken = 0;
        while (ring.poll() != null) {
          taken++;
        }
        ring.release();
        if (taken > 0) {
          arrivals.add(taken);
        }
      }
    }

    void offer() {
      if (!ring.offer(batch)) {
        throw new IllegalStateException("a burst is smaller than the ring");
      }
      offered++;
    }

    long awaitTaken() {
      ring.wakeForBatches();
      return arrivals.await(offered);
    }

    /** Stops the consumer. */
    @TearDown
    public void stop() throws InterruptedException {
      stopped = true;
      ring.wake();
      consumer.join();
      batch.close();
    }
  }

  /** The baseline, which uses an {@link ArrayBlockingQueue}. */
  @State(Scope.Benchmark)
  public static class Queue {
    private static final Object END = new Object();

    private final ArrayBlockingQueue<Object> queue = new ArrayBlockingQueue<>(CAPACITY);
    private final Object batch = new Object();
    private final Arrivals arrivals = new Arrivals();
    private Thread consumer;
    private long offered;

    /** Starts the consumer. */
    @Setup
    public void start() {

      consumer = Thread.ofPlatform().name("executor").daemon(true).start(this::consume);
    }

    private void consume() {
      try {
        boolean ended = false;
        while (!ended) {
          int taken = 0;
          for (Object next = queue.take(); next != null; next = queue.poll()) {
            ended |= next == END;
            taken++;
          }
          arrivals.add(taken);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    void offer() {
      if (!queue.offer(batch)) {
        throw new IllegalStateException("a burst is smaller than the queue");
      }
      offered++;
    }

    long awaitTaken() {
      return arrivals.await(offered);
    }

    /** Stops the consumer. */
    @TearDown
    public void stop() throws InterruptedException {
      queue.put(END);
      consumer.join();
    }
  }

  /** The round trip of one batch. */
  @Benchmark
  public long ringRoundTrip(Ring ring) {
    ring.offer();
    return ring.awaitTaken();
  }

  /** The time per batch in a burst. */
  @Benchmark
  @OperationsPerInvocation(BURST)
  public long ringBurst(Ring ring) {
    for (int i = 0; i < BURST; i++) {
      ring.offer();
    }
    return ring.awaitTaken();
  }

  /** Baseline of {@link #ringRoundTrip}. */
  @Benchmark
  public long queueRoundTrip(Queue queue) {
    queue.offer();
    return queue.awaitTaken();
  }

  /** Baseline of {@link #ringBurst}. */
  @Benchmark
  @OperationsPerInvocation(BURST)
  public long queueBurst(Queue queue) {
    for (int i = 0; i < BURST; i++) {
      queue.offer();
    }
    return queue.awaitTaken();
  }
}
