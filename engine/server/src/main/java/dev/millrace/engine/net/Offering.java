package dev.millrace.engine.net;

import dev.millrace.backlog.Environment;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Offers one event loop's batches to the executor, and wakes it once per socket poll. No request is
 * delayed to wait for others (decision 0009).
 *
 * <p>At light load the loop lends its own core to the executor, which is faster than waking another
 * core. It backs off if the core is not returned in time, because the executor is busy or another
 * process is competing for it. With a few fast clients, the loop busy-polls between requests
 * ({@link Polling}).
 *
 * <p>Owned by: its event loop.
 */
final class Offering {
  /** Like {@link #commandsUntoldMax}, in bytes. Reply size is estimated from the last reply. */
  private static final int BYTES_UNTOLD = 64 * 1024;

  /** Above this, running the commands takes longer than waking another core. */
  static final int COMMANDS_ON_THIS_CORE = 63;

  /**
   * No lending for this long after a large poll. Some polls are small even under heavy load, and
   * lending for them would keep pulling the executor off the core where it runs in parallel.
   */
  static final long AFTER_LARGE_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** Roughly the round-trip time of a hand-off to another core on a virtual machine. */
  private static final long LOAN_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /** Backoff factor that limits the delay from late-returned cores to 0.5 % of the time. */
  private static final int REST_PER_LOSS = 200;

  /** The time slice that Linux gives another program. */
  private static final long LOSS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(3);

  private final Environment environment;

  /**
   * Wakes the executor before the poll ends once this many commands are pending. An early start
   * pays off only if the executor has its own core.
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

  /** Wakes the executor for all batches offered since the last call. */
  void handOver() {
    if (clientsHeard == 0) {
      return;
    }
    long now = environment.nanoTime();
    rate.polled(firstHeardAt, clientsHeard);
    long nanos = pollNanos.getAsLong();
    boolean isLarge = commandsUntold > COMMANDS_ON_THIS_CORE || largePollAt == firstHeardAt;
    // With a deep pipeline or a large value, a wake-up is cheaper than busy-polling.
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

  /** Called when the loop has received replies from the executor. */
  void replied() {
    polling.replied(environment.nanoTime());
  }

  /** Whether the loop must stay awake, because it has batches to hand over or is busy-polling. */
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
