package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Passes one event loop's request batches to the executor, and wakes the executor once per socket
 * poll. No request is delayed to wait for others (decision 0009).
 *
 * <p>At light load, the loop "lends" its CPU core: the executor is woken on that core, which is
 * faster than waking an idle one. Lending is suspended if the loop gets its core back late, due to
 * a busy executor or a competing process. With a few fast clients, the loop busy-polls between
 * requests instead ({@link Polling}).
 *
 * <p>Owned by: its event loop.
 */
final class Offering {
  /**
   * The executor is woken before the poll ends once this many request and reply bytes are pending;
   * see also {@link #pendingCommandsMax}. Reply size is estimated from the client's last reply.
   */
  private static final int PENDING_BYTES_MAX = 64 * 1024;

  /**
   * The most commands for which the executor is woken on the event loop's core. Running more takes
   * longer than waking another core.
   */
  static final int COMMANDS_ON_THIS_CORE = 63;

  /**
   * After a poll with many commands, the executor is kept off the event loop's core for this long.
   * Otherwise the occasional small poll under heavy load would keep pulling the executor off its
   * own core.
   */
  static final long AFTER_LARGE_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * How long the executor may use the event loop's core before the time counts as lost. Roughly one
   * cross-core round trip on a virtual machine.
   */
  private static final long LOAN_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /**
   * Backoff factor for sharing the event loop's core with the executor. It limits the time lost
   * waiting for the core to 0.5 %.
   */
  private static final int REST_PER_LOSS = 200;

  /**
   * Cap on the time counted as lost in one hand-off. It equals the time slice that Linux gives a
   * competing process.
   */
  private static final long LOSS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(3);

  private final Environment environment;

  /**
   * Wakes the executor before the poll ends once this many commands are pending. An early start
   * pays off only if the executor has its own core.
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
    this.lending = new Backoff(REST_PER_LOSS, LOSS_NANOS_MAX, environment.nanoTime());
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
  void offered(int commands, long bytes, long nanosSinceClientsLast, long polledAt) {
    firstRequestAt = polledAt;
    pendingCommands += commands;
    pendingBytes += bytes;
    clientsInPoll++;
    rate.request(nanosSinceClientsLast);
    if (pendingCommands >= pendingCommandsMax || pendingBytes >= PENDING_BYTES_MAX) {
      largePollAt = polledAt;
      pendingCommands = 0;
      pendingBytes = 0;
      sink.offered();
    }
  }

  /** Wakes the executor for all batches offered since the last call. */
  void handOver() {
    if (clientsInPoll == 0) {
      return;
    }
    long now = environment.nanoTime();
    rate.polled(firstRequestAt, clientsInPoll);
    long nanos = pollNanos.getAsLong();
    boolean isLarge = pendingCommands > COMMANDS_ON_THIS_CORE || largePollAt == firstRequestAt;
    // With a deep pipeline or a large value, a wake-up is cheaper than busy-polling.
    boolean polls =
        !isLarge && rate.areFewAndQuick(nanos) && polling.begin(firstRequestAt, now + nanos);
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

    if (isLight && mayLendCore.getAsBoolean() && !lending.isResting(now)) {
      lendCore(now);
    } else {
      sink.offered();
    }
  }

  private void lendCore(long since) {
    sink.offeredOnThisCore();
    long now = environment.nanoTime();
    if (now - since > LOAN_NANOS) {
      lending.lost(now - since - LOAN_NANOS, now);
    }
  }

  /** Called when the loop has received replies from the executor. */
  void replied() {
    polling.replied(environment.nanoTime());
  }

  /** Whether the loop must stay awake, because it has batches to hand over or is busy-polling. */
  boolean staysAwake() {
    if (clientsInPoll > 0) {
      return true;
    }
    boolean polls = polling.goesOn(environment.nanoTime());
    if (polls) {
      environment.yieldCore();
    }
    return polls;
  }
}
