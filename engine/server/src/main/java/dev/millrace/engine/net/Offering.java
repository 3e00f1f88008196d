package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Passes one event loop's request batches to the executor, and wakes the executor once per socket
 * poll. A request is never delayed in order to batch it with later ones (decision 0009).
 *
 * <p>At light load, the loop "lends" its CPU core: it makes the executor wake up on that core,
 * which is faster than waking an idle core. A busy executor or another process may then keep the
 * core for too long. In that case the loop stops lending for a while.
 *
 * <p>If a few clients send requests in quick succession, the loop does not lend its core, but
 * busy-polls between the requests ({@link Polling}).
 *
 * <p>Owned by: its event loop.
 */
final class Offering {
  /**
   * The size at which queued requests wake the executor early, before the event loop has finished
   * polling its sockets. The size includes the expected replies, each estimated from the client's
   * previous reply. See also {@link #pendingCommandsMax}.
   */
  private static final int PENDING_BYTES_MAX = 64 * 1024;

  /**
   * The most commands that the executor is asked to run on the event loop's CPU core. Running more
   * would take longer than waking the executor on another core.
   */
  static final int COMMANDS_ON_THIS_CORE = 63;

  /**
   * How long the event loop stops lending its CPU core to the executor after a socket poll has
   * found many commands. Even under heavy load, some polls find only a few commands. Without this
   * pause, each such poll would move the executor away from its own core.
   */
  static final long AFTER_LARGE_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * How long the executor may keep a CPU core that the event loop has lent to it. Any extra time is
   * reported to the {@link Backoff} as lost. The value is roughly what lending saves: one round
   * trip between two cores on a virtual machine.
   */
  private static final long LOAN_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /**
   * If the event loop lends its CPU core and gets it back 1 ms late, it stops lending for this many
   * milliseconds. Such delays therefore take at most 0.5 % of the loop's time.
   */
  private static final int BACKOFF_FACTOR = 200;

  /**
   * If the event loop gets its CPU core back late, at most this much of the delay counts toward the
   * {@link Backoff}. The value is the time slice that Linux would give another process on that
   * core.
   */
  private static final long LOSS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(3);

  private final Environment environment;

  /**
   * The number of queued commands that wakes the executor early, before the event loop has finished
   * polling its sockets. Waking early helps only if the executor has a core of its own, so the
   * number is much higher on machines with one or two cores.
   */
  private final int pendingCommandsMax;

  private final RequestSink sink;
  private final LongSupplier pollNanos;
  private final BooleanSupplier mayLendCore;

  private final RequestRate rate = new RequestRate();
  private final Polling polling;
  private final Backoff lending;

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
    this.lending = new Backoff(BACKOFF_FACTOR, LOSS_NANOS_MAX, environment.nanoTime());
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
        !isLarge && rate.isWorthPolling(nanos) && polling.begin(firstRequestAt, now + nanos);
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

    if (isLight && mayLendCore.getAsBoolean() && !lending.isSuspended(now)) {
      lendCore(now);
    } else {
      sink.offered();
    }
  }

  private void lendCore(long since) {
    sink.offeredOnThisCore();
    long now = environment.nanoTime();
    if (now - since > LOAN_NANOS) {
      lending.recordLoss(now - since - LOAN_NANOS, now);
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
