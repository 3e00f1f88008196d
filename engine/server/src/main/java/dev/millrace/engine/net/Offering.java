package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Offers the batches of one event loop to the executor, and wakes it once for all that a poll of
 * the sockets has brought. No request waits for others to arrive (decision 0009).
 *
 * <p>For a little work the loop lends the executor its own core, which is quicker than waking
 * another. It stops doing so for a while when the core does not come back in time, because the
 * executor is busy or another program wants the core. Between the requests of a few quick clients
 * it stays awake ({@link Polling}).
 *
 * <p>Owned by: its event loop.
 */
final class Offering {
  /** As {@link #commandsUntoldMax}, in bytes. A reply is taken to be as long as the last. */
  private static final int BYTES_UNTOLD = 64 * 1024;

  /** More commands take longer than waking another core. */
  static final int COMMANDS_ON_THIS_CORE = 63;

  /**
   * Under a heavy load some polls are small too. Lending for those would keep pulling the executor
   * off the core on which it overlaps with the loop.
   */
  static final long AFTER_LARGE_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** About what a hand-off to another core and back takes on a virtual machine. */
  private static final long LOAN_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /** Limits the delay that is counted for late loans to 0.5 % of the time. */
  private static final int REST_PER_LOSS = 200;

  /** The time slice that Linux gives another program. */
  private static final long LOSS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(3);

  private final Environment environment;

  /**
   * So many commands do not wait for the end of the poll. An executor with a core of its own begins
   * early; without one, each beginning costs more than it gains.
   */
  private final int commandsUntoldMax;

  private final RequestSink sink;
  private final LongSupplier pollNanos;
  private final BooleanSupplier mayLendCore;

  private final RequestRate rate = new RequestRate();
  private final Polling polling;
  private final Backoff lending;

  private int commandsUntold;
  private long bytesUntold;
  private int clientsHeard;
  private long firstHeardAt;
  private long largePollAt;

  /**
   * Nothing is offered yet.
   *
   * @param pollNanos for how long after a request threads may poll
   * @param mayLendCore {@code executor-affinity}
   */
  Offering(
      Environment environment,
      RequestSink sink,
      LongSupplier pollNanos,
      BooleanSupplier mayLendCore) {
    this.environment = environment;
    this.commandsUntoldMax = environment.cores() > 2 ? 64 : 1024;
    this.sink = sink;
    this.pollNanos = pollNanos;
    this.mayLendCore = mayLendCore;

    this.largePollAt = environment.nanoTime() - AFTER_LARGE_POLL_NANOS;
    this.polling = new Polling(environment.nanoTime());
    this.lending = new Backoff(REST_PER_LOSS, LOSS_NANOS_MAX, environment.nanoTime());
  }

  /** Offers a batch; false when the sink has no room. */
  boolean offer(RequestBatch batch) {
    int commands = batch.count();
    int bytes = batch.filled();
    Intake intake = batch.connection().intake();
    if (!sink.offer(batch)) {
      return false;
    }
    long now = clientsHeard == 0 ? environment.nanoTime() : firstHeardAt;
    offered(commands, bytes + intake.lastReplyBytes(), intake.sinceLastRequest(now), now);
    return true;
  }

  /** Counts a batch that the sink has taken. */
  void offered(int commands, long bytes, long nanosSinceClientsLast, long polledAt) {
    firstHeardAt = polledAt;
    commandsUntold += commands;
    bytesUntold += bytes;
    clientsHeard++;
    rate.request(nanosSinceClientsLast);
    if (commandsUntold >= commandsUntoldMax || bytesUntold >= BYTES_UNTOLD) {
      largePollAt = polledAt;
      commandsUntold = 0;
      bytesUntold = 0;
      sink.offered();
    }
  }

  /** Wakes the executor for all that was offered since the last call. */
  void handOver() {
    if (clientsHeard == 0) {
      return;
    }
    long now = environment.nanoTime();
    rate.polled(firstHeardAt, clientsHeard);
    long nanos = pollNanos.getAsLong();
    boolean isLarge = commandsUntold > COMMANDS_ON_THIS_CORE || largePollAt == firstHeardAt;
    // Beside a deep pipeline or a large value, a wake-up costs less than polling does.
    boolean polls =
        !isLarge && rate.areFewAndQuick(nanos) && polling.begin(firstHeardAt, now + nanos);
    if (polls) {
      sink.expectMore(now + nanos);
    }
    if (commandsUntold > COMMANDS_ON_THIS_CORE) {
      largePollAt = now;
    }
    boolean isLight = !polls && now - largePollAt >= AFTER_LARGE_POLL_NANOS;
    clientsHeard = 0;
    commandsUntold = 0;
    bytesUntold = 0;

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

  /** The loop has been given replies. */
  void replied() {
    polling.replied(environment.nanoTime());
  }

  /** Whether the loop must not sleep, because it has something to hand over, or polls. */
  boolean staysAwake() {
    if (clientsHeard > 0) {
      return true;
    }
    boolean polls = polling.goesOn(environment.nanoTime());
    if (polls) {
      environment.yieldCore();
    }
    return polls;
  }
}
