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
  /** Lies before every offset: nothing may be acknowledged. */
  public static final long NOTHING = -1;

  /** This node's part in its group. */
  public interface Source {
    /** Whether this node is the leader, as far as it knows. */
    boolean leads();

    /** A leader's commit offset; {@link #NOTHING} unless it can confirm that it leads. */
    long committed();

    /** What confirms this node's reads while it does not lead. */
    default Reads reads() {
      return Reads.UNCHECKED;
    }
  }

  /** Confirms a follower's reads, in the order of their tickets. */
  public interface Reads {
    /** Needs no confirmation. */
    long NO_TICKET = 0;

    /** Lets every read leave at once, however stale it is. */
    Reads UNCHECKED = _ -> NO_TICKET;

    /** The ticket of a reply that shows the dataset at {@code offset} or earlier. */
    long ticketFor(long offset);

    /** Replies up to this ticket may leave. */
    default long confirmedTicket() {
      return NO_TICKET;
    }

    /** The offset up to which that confirmation has proved the stream committed. */
    default long confirmedOffset() {
      return 0;
    }
  }

  private volatile @Nullable Source source;
  // The last that this node could confirm as the current leader; otherwise 0.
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

  /** How much of a stream that ends at {@code end} replicas and the change stream may be sent. */
  public long limit(long end) {
    return isSynchronous() ? Math.min(end, published) : end;
  }

  /** Whether a reply may show the dataset at this offset. A follower's have a ticket instead. */
  boolean allowsReply(long offset) {
    return offset <= refresh() || !leads();
  }

  /** Up to where held replies and messages may leave now. Only if {@link #isSynchronous}. */
  long releasable() {
    long committed = refresh();
    return leads() ? committed : Math.max(published, reads().confirmedOffset());
  }

  /** What confirms reads here; a leader needs nothing but its commit offset. */
  Reads reads() {
    Source node = source;
    return node == null || node.leads() ? Reads.UNCHECKED : node.reads();
  }
}
