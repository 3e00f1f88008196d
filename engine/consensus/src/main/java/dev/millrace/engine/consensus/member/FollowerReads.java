package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.pipeline.CommitOffset;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes a follower's reads linearizable (decision 0057). A read runs at once, but its reply is
 * held. The follower then asks the leader to confirm three things:
 *
 * <ol>
 *   <li>The leader still leads, so no other node has acknowledged a write.
 *   <li>No write was acknowledged without this follower, so the read was not stale.
 *   <li>Every write that the read may have seen is committed.
 * </ol>
 *
 * <p>One request is in flight at a time, and covers all waiting reads. A confirmation can also
 * grant a short read lease. During the lease, reads up to the confirmed offset need no request.
 */
public final class FollowerReads implements CommitOffset.Reads {
  /**
   * The length of a read lease: the leader promises to keep the follower in the in-sync set for
   * this long.
   *
   * <p>A read lease always expires before a new leader starts serving. The new leader first waits
   * for {@code consensus-timeout}, which is at least twice this value.
   */
  static final long LEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * The follower pauses between confirmation requests to collect larger batches. After a batch of n
   * reads, it pauses for (n - 1) times this value, up to {@link #PAUSE_MAX_NANOS}.
   */
  private static final long PAUSE_PER_READ_NANOS = TimeUnit.MICROSECONDS.toNanos(25);

  private static final long PAUSE_MAX_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
  private static final long NO_READ = Long.MAX_VALUE;

  /**
   * A start offset that makes the leader reject a batch of reads, because it is below every real
   * offset. It is used if a read ran while this node was not in sync.
   */
  private static final long UNCONFIRMABLE = -1;

  private static final String NOT_IN_SYNC = "it is not an in-sync replica of a leader";
  private static final String NOT_IN_SYNC_ERROR = error(NOT_IN_SYNC);

  private enum Step {
    IDLE,
    COLLECTING,
    ASKING
  }

  private final Affiliation self;
  private final Host host;
  private final long timeoutNanos;
  private final Supplier<@Nullable Group> followed;
  private final Runnable ask = this::ask;

  private Step step = Step.IDLE;
  private long deadline;
  private long askedAt;
  private long leaseEnd;
  private long failingUntil;

  // The next batch of reads for the leader to confirm: its ID, its number of reads, and the range
  // of replication offsets at which they ran.
  private long ticket = 1;
  private int waiting;
  private long from = NO_READ;
  private long to;

  private long askedTicket;
  private long confirmedTicket;
  private long confirmedOffset;

  /**
   * Starts with no pending reads.
   *
   * @param followed supplies the group if this node is in sync and connected to the leader;
   *     otherwise null
   */
  FollowerReads(
      Affiliation self, Host host, long timeoutNanos, Supplier<@Nullable Group> followed) {
    this.self = self;
    this.host = host;
    this.timeoutNanos = timeoutNanos;
    this.followed = followed;
  }

  private static String error(String reason) {
    return "MASTERDOWN This follower cannot confirm that its data is current: " + reason + ".";
  }

  /**
   * Called before a read runs on this follower. Returns an error message if the follower is not in
   * sync. Otherwise records the current offset and returns null.
   */
  @Nullable String admit() {
    if (followed.get() == null) {
      return NOT_IN_SYNC_ERROR;
    }
    from = Math.min(from, host.end());
    return null;
  }

  @Override
  public long ticketFor(long offset) {
    if (from == NO_READ && !host.servesFollowerReads()) {
      return NO_TICKET;
    }
    boolean isInSync = followed.get() != null;
    if (isInSync && offset <= confirmedOffset && host.nanos() < leaseEnd) {
      return NO_TICKET;
    }
    // A blocked read resumes without passing through admit() again, so this node may have fallen
    // out of sync. In that case, make the whole batch of reads fail.
    from = !isInSync ? UNCONFIRMABLE : Math.min(from, offset);
    to = Math.max(to, offset);
    waiting++;
    if (step == Step.IDLE) {
      collect(0);
    }
    return ticket;
  }

  @Override
  public long confirmedTicket() {
    return confirmedTicket;
  }

  @Override
  public long confirmedOffset() {
    return confirmedOffset;
  }

  private void collect(long nanos) {
    step = Step.COLLECTING;
    host.after(nanos, ask);
  }

  private void ask() {
    if (step != Step.COLLECTING) {
      return;
    }
    Group known = followed.get();
    if (waiting == 0) {
      step = Step.IDLE;
    } else if (known == null) {
      fail(NOT_IN_SYNC);
    } else {
      ask(known);
    }
  }

  private void ask(Group known) {
    NodeIdentity identity = self.identity();
    Message.Reads request =
        new Message.Reads(
            known.id(),
            known.epoch(),
            identity.node(),
            identity.incarnation(),
            from,
            to,
            host.takeSlotsRead());
    long asked = ticket;
    int reads = waiting;
    askedTicket = asked;
    step = Step.ASKING;
    askedAt = host.nanos();
    deadline = askedAt + timeoutNanos;
    beginNextBatch();
    host.confirmReads(
        known.leader().address(),
        request,
        verdict -> {
          if (step == Step.ASKING && askedTicket == asked) {
            onVerdict(verdict, request.to(), reads);
          }
        });
  }

  private void beginNextBatch() {
    ticket++;
    waiting = 0;
    from = NO_READ;
    to = 0;
  }

  private void onVerdict(Verdict verdict, long offset, int reads) {
    if (verdict != Verdict.OK && verdict != Verdict.LEASED) {
      if (verdict != Verdict.SLOT_MOVED) {
        failingUntil = host.nanos() + timeoutNanos;
      }
      fail("the leader has not confirmed it, because " + verdict.reason());
      return;
    }
    failingUntil = 0;
    confirmedTicket = askedTicket;
    confirmedOffset = offset;
    leaseEnd = verdict == Verdict.LEASED ? askedAt + LEASE_NANOS : 0;
    // With many readers, a short pause makes batches larger and reduces the load on the leader.
    long pause = Math.min(PAUSE_MAX_NANOS, (reads - 1) * PAUSE_PER_READ_NANOS);
    if (pause == 0 && waiting == 0) {
      step = Step.IDLE;
    } else {
      collect(pause);
    }
  }

  void tick(long now) {
    if (step == Step.ASKING && now >= deadline) {
      failingUntil = now + timeoutNanos;
      fail("the leader does not reply");
    } else if (waiting == 0) {
      // No read is waiting, so forget the recorded offset and slots. They can be left over from a
      // health check, which calls admit() but never waits for the leader's confirmation.
      from = NO_READ;
      String _ = host.takeSlotsRead();
    }
  }

  /**
   * Whether the leader has just failed to confirm reads. A follower that cannot reach the voters
   * has no other sign of its dismissal.
   */
  boolean isFailing() {
    return host.nanos() < failingUntil;
  }

  /** Extends the confirmation deadline, because the leader has reported a long-running command. */
  void extendDeadline() {
    deadline = host.nanos() + timeoutNanos;
  }

  /** Drops the read lease and fails pending reads, because they saw the previous leader's data. */
  void leaderChanged() {
    failingUntil = 0;
    confirmedOffset = 0;
    leaseEnd = 0;
    if (step == Step.ASKING || waiting > 0) {
      fail("the leader is changing");
    }
  }

  private void fail(String reason) {
    step = Step.IDLE;
    beginNextBatch();
    host.failReads(error(reason));
  }
}
