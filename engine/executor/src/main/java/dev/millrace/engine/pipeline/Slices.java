package dev.millrace.engine.pipeline;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Divides the executor's time by one rule: <em>while clients keep the executor busy, a task with
 * work gets its {@link Share} of the time, however long the rounds are.</em> On an idle server
 * every task works at full speed.
 *
 * <p>A task earns credit as time passes, and spends it in steps, at most one per round. After a
 * long round it has more credit than one step uses. It is then <em>owed</em> time, and requests
 * wait while the following rounds run only steps.
 *
 * <p>The master's stream counts as clients. It is owed as much time as they take, so that slow
 * reads cannot hold a replica back.
 *
 * <p>Owned by: executor thread.
 */
public final class Slices {
  /** Owed time delays requests by less than this at once. */
  static final long DELAY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /** Leaves room for the steps of the last round before the limit. */
  private static final long OWED_NANOS_MAX = DELAY_NANOS_MAX * 9 / 10;

  /** Above this sum, the shares that may shrink do so. */
  private static final double SHARES_MAX = 2.0 / 3;

  /** What those shares keep together beside large firm ones, so that no task starves. */
  private static final double SHRUNK_SHARES_MIN = 1.0 / 16;

  /** Even firm shares leave clients the rest of this. */
  private static final double FIRM_SHARES_MAX = 0.9;

  /** Bounds the rest after a step that was long, or during which the thread lost its core. */
  private static final long DEBT_NANOS_MAX = Slice.STEP_NANOS * 5 / 4;

  /** The pause between steps of background work on an idle server. It lets other threads run. */
  private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /**
   * The server is busy while commands take more than 1/{@value} of the executor's time. That is
   * little, because the I/O threads and the journal may need the same cores.
   */
  private static final int BUSY_DIVISOR = 8;

  private static final long BUSY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

  private static final long NO_WORK = Long.MAX_VALUE;

  /** A background task and its share. */
  public record Task(Slice work, Share share) {}

  /** Whose commands a round runs. Background tasks may take a step in every round. */
  enum Turn {
    CLIENTS,
    /** Requests wait, because the master's stream is owed time. */
    MASTER,
    /** Requests and the master's stream wait, because a task is owed time. */
    TASKS
  }

  /** A task's credit. A task without work has none, and its steps are not timed. */
  private static final class Account {
    final Slice work;
    final Share share;
    boolean hasWork;
    long creditNanos;

    // The share as of the last step, and what is left of it beside the other tasks.
    double fraction;
    boolean mayShrink;
    double grantedFraction;

    Account(Task task) {
      work = task.work();
      share = task.share();
    }

    void step(long nowMillis) {
      hasWork = work.run(nowMillis);
      if (hasWork) {
        fraction = share.fraction();
        mayShrink = share.mayShrink();
      }
    }

    void earn(long nanos, long creditNanosMax) {
      long earned = creditNanos + Math.round(grantedFraction * (double) nanos);
      creditNanos = Math.max(creditNanos, Math.min(earned, creditNanosMax));
    }

    /** The longest step that leaves no more than the maximum debt, with what it earns meanwhile. */
    long chargeNanosMax() {
      return Math.round(
          (double) (Math.max(0, creditNanos) + DEBT_NANOS_MAX) / (1 - grantedFraction));
    }

    long restNanos() {
      return creditNanos >= 0 ? 0 : Math.round((double) -creditNanos / grantedFraction);
    }
  }

  private final Slice masterStream;
  private final Account[] accounts;
  private final LongSupplier nanoClock;
  private Turn turn = Turn.CLIENTS;
  private boolean streamHasWork;
  private boolean tasksHaveWork;
  private long streamCreditNanos;
  private long busyUntil;
  private long roundStart;
  private long roundEnd;

  /** How long requests have been waiting because time is owed. */
  private long delayedNanos;

  // The parts of this round that were not clients' commands.
  private long taskNanos;
  private long foregroundNanos;

  /** The part of {@link #taskNanos} that the tasks pay for. */
  private long chargedNanos;

  /** The tasks take their steps in list order. */
  Slices(Slice masterStream, List<Task> tasks, LongSupplier nanoClock) {
    this.masterStream = masterStream;
    this.accounts = tasks.stream().map(Account::new).toArray(Account[]::new);
    this.nanoClock = nanoClock;
    this.busyUntil = nanoClock.getAsLong();
  }

  /** Begins a round, and returns whose turn it is. */
  Turn beginRound(long nowNanos) {
    roundStart = nowNanos;
    if (tasksHaveWork) {
      for (Account account : accounts) {
        // A wait ends a rest. It was not the clients' time, so they do not owe it.
        account.earn(nowNanos - roundEnd, PAUSE_NANOS);
      }
    }
    return turn;
  }

  /** Counts other work, such as the master's commands, towards a busy server. */
  void workedSince(long startNanos) {
    if (tasksHaveWork) {
      foregroundNanos += nanoClock.getAsLong() - startNanos;
    }
  }

  /** Runs one step of the master's stream, and of each task that is not resting. */
  void run(LongSupplier clockMillis) {
    if (turn != Turn.TASKS) {
      long start = tasksHaveWork ? nanoClock.getAsLong() : 0;
      streamHasWork = masterStream.run(clockMillis.getAsLong());
      workedSince(start);
    }
    boolean anyWork = false;
    for (Account account : accounts) {
      if (!account.hasWork) {
        // Most rounds find no work, and must not pay for reading the clock.
        account.step(clockMillis.getAsLong());
      } else if (restNanos(account, roundStart) == 0) {
        stepOnCredit(account, clockMillis.getAsLong());
      }
      anyWork |= account.hasWork;
    }
    tasksHaveWork = anyWork;
  }

  private void stepOnCredit(Account account, long nowMillis) {
    long start = nanoClock.getAsLong();
    account.step(nowMillis);
    long nanos = nanoClock.getAsLong() - start;
    taskNanos += nanos;
    long charged = Math.min(nanos, account.chargeNanosMax());
    chargedNanos += charged;
    account.creditNanos = account.hasWork ? account.creditNanos - charged : 0;
    account.grantedFraction = account.hasWork ? account.grantedFraction : 0;
  }

  private long restNanos(Account account, long nowNanos) {
    return account.share.limitsIdleServer()
        ? account.restNanos()
        : Math.clamp(busyUntil - nowNanos, 0, account.restNanos());
  }

  /** Whether any background work was ready at the end of the last {@link #run}. */
  boolean hasWork() {
    return streamHasWork || tasksHaveWork;
  }

  /**
   * Ends a round, and decides whose turn is next.
   *
   * @param clientNanos the part of the round that clients' commands took
   */
  void endRound(long nowNanos, long clientNanos) {
    long nanos = nowNanos - roundStart;
    // Clients that wait for owed time still keep the server busy.
    long busyNanos =
        BUSY_DIVISOR * (clientNanos + foregroundNanos) + (turn == Turn.CLIENTS ? 0 : nanos);
    busyUntil = nowNanos + Math.min(Math.max(0, busyUntil - nowNanos) + busyNanos, BUSY_NANOS_MAX);
    long streamNanos = nanos - clientNanos - taskNanos;
    streamCreditNanos =
        streamHasWork
            ? Math.min(Math.max(0, streamCreditNanos) + clientNanos - streamNanos, DELAY_NANOS_MAX)
            : 0;
    // Time for which no task pays earns no credit, or tasks would keep each other owed forever.
    long paidNanos = chargedNanos + (turn == Turn.TASKS ? 0 : nanos - taskNanos);
    boolean isTaskOwed = tasksHaveWork && payShares(paidNanos);
    delayedNanos = turn == Turn.CLIENTS ? taskNanos : delayedNanos + nanos;
    if (delayedNanos >= OWED_NANOS_MAX) {
      turn = Turn.CLIENTS;
    } else if (streamCreditNanos > 0 && (!isTaskOwed || turn == Turn.TASKS)) {
      // If both are owed time they alternate, because the limit may not leave enough for both.
      turn = Turn.MASTER;
    } else {
      turn = isTaskOwed ? Turn.TASKS : Turn.CLIENTS;
    }
    roundEnd = nowNanos;
    taskNanos = 0;
    chargedNanos = 0;
    foregroundNanos = 0;
  }

  /** Credits each task with its share of a round. Returns whether one is now owed time. */
  private boolean payShares(long nanos) {
    double firm = 0;
    double flexible = 0;
    for (Account account : accounts) {
      if (account.hasWork) {
        firm += account.mayShrink ? 0 : account.fraction;
        flexible += account.mayShrink ? account.fraction : 0;
      }
    }
    double shrunk = Math.min(flexible, Math.max(SHARES_MAX - firm, SHRUNK_SHARES_MIN));
    double scale = Math.min(1, FIRM_SHARES_MAX / (firm + shrunk));
    boolean isOwed = false;
    for (Account account : accounts) {
      if (account.hasWork) {
        account.grantedFraction =
            account.fraction * scale * (account.mayShrink ? shrunk / flexible : 1);
        account.earn(nanos, DELAY_NANOS_MAX);
        account.creditNanos = Math.max(account.creditNanos, -DEBT_NANOS_MAX);
        isOwed |= account.creditNanos > Slice.STEP_NANOS;
      }
    }
    return isOwed;
  }

  /** How long the executor may wait before the next step, or -1 if there is no work. */
  long pauseNanos() {
    // A pause would add to the replication lag.
    if (streamHasWork || turn != Turn.CLIENTS) {
      return 0;
    }
    long pauseNanos = NO_WORK;
    for (int i = 0; tasksHaveWork && i < accounts.length; i++) {
      if (accounts[i].hasWork) {
        pauseNanos = Math.min(pauseNanos, Math.max(PAUSE_NANOS, restNanos(accounts[i], roundEnd)));
      }
    }
    return pauseNanos == NO_WORK ? -1 : pauseNanos;
  }
}
