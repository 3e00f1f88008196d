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
   * Normally the executor is woken at the end of a socket poll. It is woken earlier once the queued
   * requests and their expected replies reach this size; see also {@link #pendingCommandsMax}. A
   * reply is expected to be as large as the client's previous one.
   */
  private static final int PENDING_BYTES_MAX = 64 * 1024;

  /**
   * The event loop lends its CPU core to the executor only if at most this many commands are
   * queued. Running more commands would take longer than waking another core.
   */
  static final int COMMANDS_ON_THIS_CORE = 63;

  /**
   * After a socket poll that found many commands, the event loop does not lend its CPU core for
   * this long. Even under heavy load, some polls find few commands, and each of them would
   * otherwise pull the executor off its own core.
   */
  static final long AFTER_LARGE_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * The event loop expects to get its CPU core back within this time after lending it to the
   * executor. Any extra time counts as lost. The value is roughly the cost of not lending: one
   * round trip between two cores on a virtual machine.
   */
  private static final long LOAN_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /**
   * If the event loop gets its CPU core back late, it stops lending the core for this many times
   * the delay. So it loses at most 0.5 % of its time to such delays.
   */
  private static final int REST_PER_LOSS = 200;

  /**
   * The most time that counts as lost when the event loop gets its CPU core back late. It equals
   * the time slice that Linux gives another process on that core.
   */
  private static final long LOSS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(3);

  private final Environment environment;

  /**
   * Once this many commands are queued, the executor is woken without waiting for the end of the
   * socket poll. That helps only if the executor has its own core, so the number is much higher on
   * one or two cores.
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
    // Do not busy-poll for a deep pipeline or a large value. Sleeping and being woken is cheaper
    // then.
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
