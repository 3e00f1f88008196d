package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.pipeline.CommitOffset;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes a follower's reads linearizable (decision 0057). A read runs at once, and its reply is held
 * until the leader has confirmed, in reply to a request that was sent after the read:
 *
 * <ol>
 *   <li>that it still leads, so that no other node has acknowledged a write;
 *   <li>that it has acknowledged nothing without this node, so that the read was not stale;
 *   <li>that all is committed which the read may have seen.
 * </ol>
 *
 * <p>One request is open at a time, and serves all reads that were waiting. For a short lease after
 * it, a read that has seen nothing beyond the confirmed offset needs no request.
 */
public final class FollowerReads implements CommitOffset.Reads {
  /**
   * For this long after a request, no leader dismisses the follower. A later leader does not know
   * of the lease, but waits for at least the least {@code consensus-timeout}, which is twice as
   * long.
   */
  static final long LEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The pause before the next request, for each further read that the last one served. */
  private static final long PAUSE_PER_READ_NANOS = TimeUnit.MICROSECONDS.toNanos(25);

  private static final long PAUSE_MAX_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
  private static final long NO_READ = Long.MAX_VALUE;

  /** Lies before every offset, so the leader confirms no read that ran there. */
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
  private final long patienceNanos;
  private final Supplier<@Nullable Group> followed;
  private final Runnable ask = this::ask;

  private Step step = Step.IDLE;
  private long deadline;
  private long askedAt;
  private long leaseEnd;

  // The reads that wait for the next request: their ticket, their number and their offsets.
  private long ticket = 1;
  private int waiting;
  private long from = NO_READ;
  private long to;

  private long askedTicket;
  private long confirmedTicket;
  private long confirmedOffset;

  /**
   * No read has run yet.
   *
   * @param followed the group while this node is one of its members and has a link to its leader
   */
  FollowerReads(
      Affiliation self, Host host, long patienceNanos, Supplier<@Nullable Group> followed) {
    this.self = self;
    this.host = host;
    this.patienceNanos = patienceNanos;
    this.followed = followed;
  }

  private static String error(String reason) {
    return "MASTERDOWN This follower cannot confirm that its data is current: " + reason + ".";
  }

  /** Lets a read run now, or returns why it may not. */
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
    // A blocked read is not admitted again when it resumes.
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
    deadline = askedAt + patienceNanos;
    beginNextBatch();
    host.confirmReads(
        known.leader().address(),
        request,
        verdict -> {
          if (step == Step.ASKING && askedTicket == asked) {
            answered(verdict, request.to(), reads);
          }
        });
  }

  private void beginNextBatch() {
    ticket++;
    waiting = 0;
    from = NO_READ;
    to = 0;
  }

  private void answered(Verdict verdict, long offset, int reads) {
    if (verdict != Verdict.OK && verdict != Verdict.LEASED) {
      fail("the leader has not confirmed it, because " + verdict.reason());
      return;
    }
    confirmedTicket = askedTicket;
    confirmedOffset = offset;
    leaseEnd = verdict == Verdict.LEASED ? askedAt + LEASE_NANOS : 0;
    // With many readers a short pause makes the batches larger, which spares the leader.
    long pause = Math.min(PAUSE_MAX_NANOS, (reads - 1) * PAUSE_PER_READ_NANOS);
    if (pause == 0 && waiting == 0) {
      step = Step.IDLE;
    } else {
      collect(pause);
    }
  }

  void tick(long now) {
    if (step == Step.ASKING && now >= deadline) {
      fail("the leader does not reply");
    } else if (waiting == 0) {
      // A health check is admitted like a read, and sends no reply through the gate.
      from = NO_READ;
      String _ = host.takeSlotsRead();
    }
  }

  /** The leader has said that it runs a long command. */
  void excuse() {
    deadline = host.nanos() + patienceNanos;
  }

  /** This node no longer follows the leader whose stream its reads have seen. */
  void leaderChanged() {
    confirmedOffset = 0;
    leaseEnd = 0;
    if (step == Step.ASKING || waiting > 0) {
      fail("the leader is changing");
    }
  }

  private void fail(String reason) {
    step = Step.IDLE;
    beginNextBatch();
    host.giveUpReads(error(reason));
  }
}
