package dev.millrace.engine.warmup;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.config.CpuQuota;
import dev.millrace.engine.process.OwnProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when to warm up the JIT compiler. The request path comes first where clients are about to
 * arrive: during a slow load, or on a replica that has caught up and may be promoted. Then every
 * server runs the {@link Rehearsal} of the whole write path, once.
 *
 * <p>Threads: runs on its own thread; any other thread may call the methods.
 */
public final class WarmUp {
  /** The values of {@code warm_up_state} in INFO. */
  public enum State {
    OFF,
    WAITING,
    RUNNING,
    DONE,
    /** There was no room for it, or it has failed. */
    SKIPPED
  }

  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

  /** A shorter load would only be slowed down by a warm-up. */
  private static final Duration SHORT_LOAD = Duration.ofSeconds(1);

  /** How long a replica must have been current. Catching up needs the CPU first. */
  private static final Duration CATCH_UP_DELAY = Duration.ofSeconds(10);

  /** Tests and other short runs end before this, and so pay nothing for the rehearsal. */
  private static final Duration REHEARSAL_DELAY = Duration.ofSeconds(30);

  // Enough for the request path to reach the thresholds in config/server.flags.
  private static final int REQUEST_ROUNDS = 2000;
  private static final int SINGLE_REQUESTS = 64;

  /** With fewer, a warm-up would starve the two loading threads. */
  private static final int CORES_DURING_LOAD_MIN = 4;

  private final Host host;
  private final Room room;
  private final WarmUpPace pace;
  private final Workload requests;
  private final long rehearsalNanos = System.nanoTime() + REHEARSAL_DELAY.toNanos();
  private final CountDownLatch loaded = new CountDownLatch(1);
  private final Semaphore roleChanges = new Semaphore(0);

  public WarmUp(Host host) {
    this(host, CpuQuota.CURRENT);
  }

  WarmUp(Host host, CpuQuota quota) {
    this.host = host;
    this.room = new Room(host.config(), quota);
    this.requests = new Workload(host, REQUEST_ROUNDS, SINGLE_REQUESTS);
    // A peak that waits for the disk leaves the cores partly idle.
    this.pace = new WarmUpPace(() -> host.isBusy() ? 1 : WarmUpPace.systemLoad());
  }

  /** Starts the warm-up thread, if enabled. Call before the server starts. */
  public void begin() {
    if (host.config().mode().hasDataset() && host.config().server.warmUp.value()) {
      host.report(State.WAITING);
      Thread.ofPlatform()
          .daemon()
          .name("warm-up")
          .uncaughtExceptionHandler((_, cause) -> skipped(cause))
          .start(() -> room.lackOfCpu().ifPresentOrElse(this::skipped, this::run));
    }
  }

  public void loaded() {
    loaded.countDown();
  }

  public void roleChanged() {
    roleChanges.release();
  }

  private void run() {
    try {
      if (!warmUpDuringLoad()) {
        loaded.await();
        warmUpForPromotion();
      }
      loaded.await();
      TimeUnit.NANOSECONDS.sleep(rehearsalNanos - System.nanoTime());
      String omission = silently(() -> new Rehearsal(host, room).run());
      host.report(State.DONE);
      LOG.info("The write path is warmed up{}", omission);
    } catch (ExecutionException e) {
      skipped(e.getCause() == null ? e : e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void skipped(Throwable cause) {
    skipped(cause instanceof IOException e ? FileErrors.of(e) : cause.toString());
  }

  private void skipped(String reason) {
    host.report(State.SKIPPED);
    LOG.info("No warm-up, so the first write peak will be slower: {}", reason);
  }

  private boolean warmUpDuringLoad() throws InterruptedException, ExecutionException {
    return Runtime.getRuntime().availableProcessors() >= CORES_DURING_LOAD_MIN
        && !loaded.await(SHORT_LOAD.toNanos(), TimeUnit.NANOSECONDS)
        && sendRequests(() -> loaded.getCount() > 0);
  }

  private void warmUpForPromotion() throws InterruptedException, ExecutionException {
    while (awaitSettledReplica()) {
      if (awaitSpareTime() && sendRequests(this::awaitSpareTime)) {
        LOG.info("The request path is warmed up for a promotion");
        return;
      }
    }
  }

  private boolean sendRequests(Workload.Gate gate) throws InterruptedException, ExecutionException {
    return silently(() -> {
      room.require(Stage.Part.REQUESTS);
      return requests.run(Stage.Part.REQUESTS, gate);
    });
  }

  private boolean awaitSpareTime() throws InterruptedException {
    long millis;
    do {
      // Even one round in a peak would make the JIT compiler discard the code that the peak runs.
      millis = pace.pauseMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
      boolean _ = roleChanges.tryAcquire(millis, TimeUnit.MILLISECONDS);
    } while (millis == WarmUpPace.PEAK_PAUSE_MILLIS && host.isReplica());
    return host.isReplica() && host.isCurrentReplica();
  }

  /** Returns false once the rehearsal may begin instead, because it includes the request path. */
  private boolean awaitSettledReplica() throws InterruptedException {
    while (System.nanoTime() - rehearsalNanos < 0
        || (host.isReplica() && (host.isBusy() || host.isCurrentReplica()))) {
      if (host.isReplica()) {
        boolean wasCurrent = host.isCurrentReplica();
        Thread.sleep(CATCH_UP_DELAY);
        if (wasCurrent && host.isCurrentReplica()) {
          return true;
        }
      } else {
        boolean _ =
            roleChanges.tryAcquire(rehearsalNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    }
    return false;
  }

  /** Runs a task whose temporary servers must not write to the server log. */
  private static <T> T silently(Callable<T> task) throws InterruptedException, ExecutionException {
    FutureTask<T> result = new FutureTask<>(task);
    OwnProcess.silentThread("warm-up-load", result).start();
    return result.get();
  }
}
