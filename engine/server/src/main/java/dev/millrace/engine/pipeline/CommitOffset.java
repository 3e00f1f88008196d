package dev.millrace.engine.pipeline;

import org.jspecify.annotations.Nullable;

/**
 * How much of the replication stream is committed, and so may leave this server. With asynchronous
 * replication all of it is. With voters a leader knows what its in-sync replicas have fsynced, and
 * a follower knows what its leader has announced.
 *
 * <p>Owned by: executor thread; {@link #isSynchronous} and {@link #limit} by any.
 */
public final class CommitOffset {
  /** Lower than every offset: nothing may be acknowledged. */
  public static final long NOTHING = -1;

  /** This node's role in its consensus group. */
  public interface Source {
    /** Whether this node is the leader, as far as it knows. */
    boolean leads();

    /** A leader's commit offset; {@link #NOTHING} unless it can confirm that it leads. */
    long committed();

    /** Confirms this node's reads while it is not the leader. */
    default Reads reads() {
      return Reads.UNCHECKED;
    }
  }

  /** Confirms a follower's reads, in the order of their tickets. */
  public interface Reads {
    /** The ticket of a reply that needs no confirmation. */
    long NO_TICKET = 0;

    /** Releases every read immediately, however stale. */
    Reads UNCHECKED = _ -> NO_TICKET;

    /** The ticket of a reply that shows the dataset at {@code offset} or earlier. */
    long ticketFor(long offset);

    /** Replies up to this ticket may be sent. */
    default long confirmedTicket() {
      return NO_TICKET;
    }

    /** The commit offset established by the latest confirmation. */
    default long confirmedOffset() {
      return 0;
    }
  }

  private volatile @Nullable Source source;
  // The last commit offset confirmed as the current leader; otherwise 0.
  private long confirmed;
  private long announced;
  private volatile long published;

  /** Makes replication synchronous. Only while the server starts. */
  public void synchronizeBy(Source node) {
    source = node;
  }

  /** Whether voters elect the master, which then waits for its in-sync replicas. */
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

  /** Caps {@code end} at the offset that may be sent to replicas and the change stream. */
  public long limit(long end) {
    return isSynchronous() ? Math.min(end, published) : end;
  }

  /** Whether a reply may expose the dataset at this offset. Followers use tickets instead. */
  boolean allowsReply(long offset) {
    return offset <= refresh() || !leads();
  }

  /**
   * The offset up to which held replies and messages may be sent. Only if {@link #isSynchronous}.
   */
  long releasable() {
    long committed = refresh();
    return leads() ? committed : Math.max(published, reads().confirmedOffset());
  }

  /** The read confirmation for this node's role; a leader needs only its commit offset. */
  Reads reads() {
    Source node = source;
    return node == null || node.leads() ? Reads.UNCHECKED : node.reads();
  }
}
