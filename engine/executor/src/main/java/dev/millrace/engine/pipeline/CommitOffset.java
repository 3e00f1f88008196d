package dev.millrace.engine.pipeline;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how much of the replication stream is committed. Only committed data may leave this
 * server. With asynchronous replication, the whole stream counts as committed. With synchronous
 * replication, a leader commits what its in-sync replicas have fsynced, and a follower learns the
 * commit offset from the leader.
 *
 * <p>Owned by: executor thread; any thread may call {@link #isSynchronous} and {@link #limit}.
 */
public final class CommitOffset {
  /**
   * A special commit offset that lets no write be acknowledged, because it is lower than every real
   * offset.
   */
  public static final long NOTHING = -1;

  /** Supplies this node's leadership status and commit offset from the consensus plugin. */
  public interface Source {
    /** Whether this node is the leader, as far as it knows. */
    boolean isLeader();

    /**
     * Returns the commit offset if this node is the confirmed leader, otherwise {@link #NOTHING}.
     */
    long committed();

    /**
     * Returns the {@link Reads} that decides when this node, as a follower, may reply to a read.
     */
    default Reads reads() {
      return Reads.UNCHECKED;
    }
  }

  /**
   * Decides when a follower may reply to a read. The follower holds the reply until the leader
   * confirms that the data read was current and committed. Each held reply gets a sequence number,
   * called a ticket. Tickets are confirmed in order.
   */
  public interface Reads {
    /** Used instead of a ticket if the reply need not wait for the leader's confirmation. */
    long NO_TICKET = 0;

    /** Lets every read reply be sent without asking the leader, even if the data is stale. */
    Reads UNCHECKED = _ -> NO_TICKET;

    /**
     * Returns a ticket (a sequence number) for a read on a follower. The reply is held until the
     * leader has confirmed that the read is linearizable; see {@link #confirmedTicket}.
     *
     * @param offset a replication offset that covers every write that the read saw
     */
    long ticketFor(long offset);

    /**
     * Returns the ticket (sequence number) of the latest follower read that the leader has
     * confirmed. Replies with this ticket or a lower one may be sent.
     */
    default long confirmedTicket() {
      return NO_TICKET;
    }

    /**
     * The leader's commit offset, as reported in its latest confirmation of this follower's reads.
     */
    default long confirmedOffset() {
      return 0;
    }
  }

  private record Waiter(long offset, Consumer<Boolean> then) {}

  private final Queue<Waiter> waiters = new ArrayDeque<>();
  private volatile @Nullable Source source;
  // While this node is the leader, this is its last known commit offset. Otherwise it is 0.
  private long confirmed;
  private long announced;
  private volatile long published;

  /** Enables synchronous replication. Call only during startup. */
  public void enableSynchronous(Source node) {
    source = node;
  }

  /**
   * Whether replication is synchronous: voters elect the master, and writes wait for its in-sync
   * replicas.
   */
  public boolean isSynchronous() {
    return source != null;
  }

  /** Whether replication is synchronous and this node is the elected leader. */
  public boolean isLeader() {
    Source node = source;
    return node != null && node.isLeader();
  }

  /**
   * Fetches the commit offset from {@link Source#committed}, makes it visible to other threads, and
   * returns it.
   */
  public long refresh() {
    Source node = source;
    long committed = node == null ? NOTHING : node.committed();
    if (committed != NOTHING || !isLeader()) {
      confirmed = Math.max(0, committed);
      publish();
    }
    return committed;
  }

  /**
   * Calls {@code then} between two commands: with true once this node has committed {@code offset}
   * under a valid lease, or with false if it stops leading before that. Offsets must not decrease
   * within one leadership. Each caller bounds the number of its own waits (law L7).
   */
  public void whenCommitted(long offset, Consumer<Boolean> then) {
    waiters.add(new Waiter(offset, then));
  }

  /** Runs the callbacks of {@link #whenCommitted} that are due. */
  public void endOfRound() {
    while (!waiters.isEmpty() && allowsReply(waiters.element().offset())) {
      waiters.remove().then().accept(isLeader());
    }
  }

  /** Sets the commit offset that applies while this node does not lead. */
  public void announce(long offset) {
    announced = offset;
    publish();
  }

  private void publish() {
    long offset = Math.max(confirmed, announced);
    if (offset != published) {
      published = offset;
    }
  }

  /**
   * Caps {@code end} at the commit offset, so that replicas and the change stream get only
   * committed data.
   */
  public long limit(long end) {
    return isSynchronous() ? Math.min(end, published) : end;
  }

  /**
   * Whether a reply may be sent now, given that it depends on the writes up to {@code offset}. On a
   * leader, those writes must be committed. On a follower the result is always true, because {@link
   * Reads} checks a follower's replies instead.
   */
  boolean allowsReply(long offset) {
    return offset <= refresh() || !isLeader();
  }

  /**
   * Returns the offset up to which writes are known to be committed. Replies and messages that wait
   * for those writes may be sent. Valid only if {@link #isSynchronous}.
   */
  long releasable() {
    long committed = refresh();
    return isLeader() ? committed : Math.max(published, reads().confirmedOffset());
  }

  /**
   * Returns the policy for holding read replies. A leader needs no such policy, because its replies
   * already wait until the data is committed. So on a leader this returns {@link Reads#UNCHECKED}.
   */
  Reads reads() {
    Source node = source;
    return node == null || node.isLeader() ? Reads.UNCHECKED : node.reads();
  }
}
