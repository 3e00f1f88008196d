package dev.millrace.engine.replication.transfer;

import dev.millrace.aof.RateLimit;
import dev.millrace.aof.ThreadPriority;
import dev.millrace.backlog.Environment;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * The threads that send files to replicas, one per transfer under way and at most {@value
 * #TRANSFERS_MAX}: a slow replica holds up only itself, and many replicas that return at once wait
 * for a place instead of crowding the disk.
 */
public final class TransferThreads implements AutoCloseable {
  static final int TRANSFERS_MAX = 16;
  private static final int COMPRESSORS_MAX = 4;

  // Behind the executor and the event loops whenever they have work, but never without a share.
  private static final int NICE = 10;

  private final Environment environment;
  private final AtomicInteger number = new AtomicInteger();
  private final ExecutorService threads;
  private final ExecutorService looks;
  private final ExecutorService compressors;
  private final Terms terms;

  /**
   * What holds for every transfer.
   *
   * @param pace how fast they may go together
   */
  record Terms(RateLimit pace, IntSupplier timeout) {
    /** How long a replica may give no sign of life, as it is set now. */
    int timeoutSeconds() {
      return timeout.getAsInt();
    }
  }

  /**
   * No thread yet: they begin with the transfers.
   *
   * @param bytesPerSecond what all transfers may send together, as it is at each step; 0: no limit
   * @param timeoutSeconds how long a replica may give no sign of life
   */
  public TransferThreads(
      Environment environment, LongSupplier bytesPerSecond, IntSupplier timeoutSeconds) {
    this.environment = environment;

    this.terms = new Terms(new RateLimit(environment, bytesPerSecond), timeoutSeconds);
    this.threads =
        environment.newPool(
            TRANSFERS_MAX,
            new LinkedBlockingQueue<>(),
            work ->
                ThreadPriority.threadGivingWay(
                    environment, "transfer-" + number.incrementAndGet(), NICE, work));
    this.looks = environment.newWorker("transfer-look");
    this.compressors =
        environment.newPool(
            COMPRESSORS_MAX,
            new LinkedBlockingQueue<>(),
            work -> environment.newThread("link-compress", work));
  }

  public Terms terms() {
    return terms;
  }

  /** Runs a transfer when a thread is free. Any thread; a replica has one transfer at a time. */
  public void start(Runnable transfer) {
    threads.execute(transfer);
  }

  /** Looks something up in the log, which takes no longer than that and waits for no replica. */
  public void look(Runnable work) {
    looks.execute(work);
  }

  /** Runs a round of a compressed link's pump, which never waits. Any thread. */
  public void compress(Runnable round) {
    try {
      compressors.execute(round);
    } catch (RejectedExecutionException e) {
      // The executor has ended, and the sender has yet to release its blocks.
      round.run();
    }
  }

  /** Interrupts nothing: transfers look for their end between two pieces. */
  @Override
  public void close() {
    threads.shutdown();
    looks.shutdown();
    compressors.shutdown();
    try {
      // They read the backlog, whose memory is freed next.
      boolean _ = environment.awaitTermination(compressors, TimeUnit.MINUTES.toNanos(1));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
