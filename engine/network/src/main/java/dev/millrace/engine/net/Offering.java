package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Passes one event loop's request batches to the executor, and wakes the executor once per socket
 * poll. A request is never delayed in order to batch it with later ones (decision 0009).
 *
 * <p>Waking an idle CPU core is slow. So at light load, the loop lets the executor run on the
 * loop's own core. We call this "lending" the core. The loop also yields the core, unless the
 * executor or another process has recently kept it for too long. Without the yield, the executor
 * runs once the loop sleeps.
 *
 * <p>If a few clients send requests in quick succession, the loop keeps its core and busy-polls
 * between the requests ({@link Polling}).
 *
 * <p>Owned by: its event loop.
 */
final class Offering {
  /**
   * The event loop normally reads all ready sockets before it wakes the executor. It wakes the
   * executor earlier once the queued requests and their expected replies reach this size. A reply
   * is assumed to be as large as the client's previous one. See also {@link #pendingCommandsMax}.
   */
  private static final int PENDING_BYTES_MAX = 64 * 1024;

  /**
   * If at most this many commands are queued, the executor may run them on the event loop's CPU
   * core. With more commands, it is faster to wake the executor on another core.
   */
  static final int COMMANDS_ON_THIS_CORE = 63;

  /**
   * After a large burst of commands, the event loop does not lend its CPU core to the executor for
   * this long. Even heavy load has brief lulls. Without this pause, each lull would move the
   * executor to the loop's core.
   */
  static final long AFTER_LARGE_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * When the event loop lends its CPU core to the executor, it expects the core back within this
   * time. Any overrun counts toward a {@link Backoff} that suspends yielding. The value is roughly
   * the time that lending saves: one round trip between two cores on a virtual machine.
   */
  private static final long LOAN_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /**
   * The event loop may lend its CPU core to the executor and get it back late. It then stops
   * yielding for the delay times this factor: 200 ms after a delay of 1 ms. Such delays therefore
   * take at most 0.5 % of the loop's time.
   */
  private static final int BACKOFF_FACTOR = 200;

  /**
   * The event loop may lend its CPU core to the executor and get it back late. The delay that the
   * {@link Backoff} counts is capped at this value, which is one Linux scheduler time slice.
   */
  private static final long LOSS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(3);

  private final Environment environment;

  /**
   * The event loop normally reads all ready sockets before it wakes the executor. It wakes the
   * executor earlier once this many commands are queued. That helps only if the executor has its
   * own CPU core, so the threshold is much higher on machines with one or two cores.
   */
  private final int pendingCommandsMax;

  private final RequestSink sink;
  private final LongSupplier pollNanos;
  private final BooleanSupplier mayLendCore;

  private final RequestRate rate = new RequestRate();
  private final PollingTrial trial = new PollingTrial();
  private final Polling polling;
  private final Backoff yielding;

  private int pendingCommands;
  private long pendingBytes;
  private int clientsInPoll;
  private long firstRequestAt;
  private long largePollAt;

  /**
   * Starts with nothing pending.
   *
   * @param pollNanos how long threads may busy-poll after a request
   * @param mayLendCore {@code executor-affinity}
   */
  Offering(
      Environment environment,
      RequestSink sink,
      LongSupplier pollNanos,
      BooleanSupplier mayLendCore) {
    this.environment = environment;
    this.pendingCommandsMax = environment.cores() > 2 ? 64 : 1024;
    this.sink = sink;
    this.pollNanos = pollNanos;
    this.mayLendCore = mayLendCore;

    this.largePollAt = environment.nanoTime() - AFTER_LARGE_POLL_NANOS;
    this.polling = new Polling(environment.nanoTime());
    this.yielding = new Backoff(BACKOFF_FACTOR, LOSS_NANOS_MAX, environment.nanoTime());
  }

  /** Offers a batch to the executor. Returns false if the executor's queue is full. */
  boolean offer(RequestBatch batch) {
    int commands = batch.count();
    int bytes = batch.filled();
    Intake intake = batch.connection().intake();
    if (!sink.offer(batch)) {
      return false;
    }
    long now = clientsInPoll == 0 ? environment.nanoTime() : firstRequestAt;
    offered(commands, bytes + intake.lastReplyBytes(), intake.sinceLastRequest(now), now);
    return true;
  }

  /**
   * Records a batch that was queued for the executor, and wakes the executor early if enough work
   * is pending.
   */
  void offered(int commands, long bytes, long clientIntervalNanos, long polledAt) {
    firstRequestAt = polledAt;
    pendingCommands += commands;
    pendingBytes += bytes;
    clientsInPoll++;
    rate.request(clientIntervalNanos);
    if (pendingCommands >= pendingCommandsMax || pendingBytes >= PENDING_BYTES_MAX) {
      largePollAt = polledAt;
      pendingCommands = 0;
      pendingBytes = 0;
      sink.offered();
    }
  }

  /** Wakes the executor for all batches offered since the last call. */
  void wakeExecutor() {
    if (clientsInPoll == 0) {
      return;
    }
    long now = environment.nanoTime();
    rate.polled(firstRequestAt, clientsInPoll);
    long nanos = pollNanos.getAsLong();
    boolean isLarge = pendingCommands > COMMANDS_ON_THIS_CORE || largePollAt == firstRequestAt;
    // Do not busy-poll after receiving a deep pipeline or a large value. For such requests, it is
    // cheaper to sleep and be woken.
    boolean polls =
        !isLarge
            && rate.isWorthPolling(nanos)
            && !polling.isSuspended(firstRequestAt)
            && trial.shouldPoll(firstRequestAt, clientsInPoll, 2 * nanos)
            && polling.begin(firstRequestAt, now + nanos);
    if (polls) {
      sink.expectMore(now + nanos);
    }
    if (pendingCommands > COMMANDS_ON_THIS_CORE) {
      largePollAt = now;
    }
    boolean isLight = !polls && now - largePollAt >= AFTER_LARGE_POLL_NANOS;
    clientsInPoll = 0;
    pendingCommands = 0;
    pendingBytes = 0;

    if (isLight && mayLendCore.getAsBoolean()) {
      lendCore(now);
    } else {
      sink.offered();
    }
  }

  private void lendCore(long since) {
    if (!sink.offeredOnThisCore() || yielding.isSuspended(since)) {
      return;
    }
    // Yielding is cheaper than sleeping: Linux would move this thread to an idle core when the
    // executor's replies wake it.
    environment.yieldCore();
    long now = environment.nanoTime();
    if (now - since > LOAN_NANOS) {
      yielding.recordLoss(now - since - LOAN_NANOS, now);
    }
  }

  /** Called when the loop has received replies from the executor. */
  void replied() {
    polling.replied(environment.nanoTime());
  }

  /**
   * Whether the event loop must not sleep. True if it is busy-polling, or still has to wake the
   * executor for queued batches.
   */
  boolean staysAwake() {
    if (clientsInPoll > 0) {
      return true;
    }
    boolean polls = polling.shouldContinue(environment.nanoTime());
    if (polls) {
      environment.yieldCore();
    }
    return polls;
  }
}
