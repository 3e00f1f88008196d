package dev.millrace.engine.pipeline;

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
  /** A commit offset below every real offset, meaning that nothing may be acknowledged. */
  public static final long NOTHING = -1;

  /** Supplies this node's leadership status and commit offset from the consensus plugin. */
  public interface Source {
    /** Whether this node is the leader, as far as it knows. */
    boolean leads();

    /** Returns the commit offset, or {@link #NOTHING} unless this node is the confirmed leader. */
    long committed();

    /** Returns the check that read replies must pass while this node is a follower. */
    default Reads reads() {
      return Reads.UNCHECKED;
    }
  }

  /**
   * Decides when a follower may send read replies. Each reply gets a ticket (a sequence number),
   * and tickets are confirmed in order.
   */
  public interface Reads {
    /** The ticket of a reply that needs no confirmation. */
    long NO_TICKET = 0;

    /** Releases every read immediately, however stale. */
    Reads UNCHECKED = _ -> NO_TICKET;

    /**
     * Issues the ticket (sequence number) for a reply that read the dataset at or before {@code
     * offset}.
     */
    long ticketFor(long offset);

    /** Returns the highest confirmed ticket. Read replies up to that ticket may be sent. */
    default long confirmedTicket() {
      return NO_TICKET;
    }

    /** The commit offset that the leader reported when it last confirmed reads. */
    default long confirmedOffset() {
      return 0;
    }
  }

  private volatile @Nullable Source source;
  // The last commit offset that this node confirmed as leader; 0 while it is not the leader.
  private long confirmed;
  private long announced;
  private volatile long published;

  /** Enables synchronous replication. Call only during startup. */
  public void synchronizeBy(Source node) {
    source = node;
  }

  /**
   * Whether replication is synchronous: voters elect the master, and writes wait for its in-sync
   * replicas.
   */
  public boolean isSynchronous() {
    return source != null;
  }

  /** Whether this node is the leader of a group. */
  public boolean leads() {
    Source node = source;
    return node != null && node.leads();
  }

  /** Returns {@link Source#committed}, and publishes it to other threads. */
  public long refresh() {
    Source node = source;
    long committed = node == null ? NOTHING : node.committed();
    if (committed != NOTHING || !leads()) {
      confirmed = Math.max(0, committed);
      publish();
    }
    return committed;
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
   * Whether a reply may expose the dataset at this offset. Always true on a follower, whose replies
   * are checked by {@link Reads} instead.
   */
  boolean allowsReply(long offset) {
    return offset <= refresh() || !leads();
  }

  /**
   * The offset up to which held replies and messages may be sent. Valid only if {@link
   * #isSynchronous}.
   */
  long releasable() {
    long committed = refresh();
    return leads() ? committed : Math.max(published, reads().confirmedOffset());
  }

  /** Returns the check for read replies. A leader needs no check beyond its commit offset. */
  Reads reads() {
    Source node = source;
    return node == null || node.leads() ? Reads.UNCHECKED : node.reads();
  }
}
