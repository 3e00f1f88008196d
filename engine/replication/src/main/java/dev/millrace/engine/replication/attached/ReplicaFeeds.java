package dev.millrace.engine.replication.attached;

import dev.millrace.aof.transfer.LinkCompression;
import dev.millrace.aof.transfer.LinkCompression.BaseFormat;
import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.aof.transfer.TransferThreads;
import dev.millrace.backlog.Backlog;
import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.CommitOffset;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Creates every {@link ReplicaSender} and holds what the senders share: the backlog with its {@link
 * Feeder}, the AOF with its transfer threads, and the byte counters. A sender can thus switch
 * between the backlog and the AOF.
 *
 * <p>Immutable; any thread.
 */
public final class ReplicaFeeds {
  private final Backlog backlog;
  private final Feeder feeder;
  private final CurrentAof aof;
  private final TransferThreads threads;
  private final CommitOffset commit;
  private final long windowBytes;
  private final ReplicationCounters counters = new ReplicationCounters();

  /** Creates the factory. The given backlog and AOF must belong to the same replication stream. */
  public ReplicaFeeds(
      Backlog backlog,
      Feeder feeder,
      CurrentAof aof,
      TransferThreads threads,
      CommitOffset commit,
      StreamBounds bounds) {
    // Limit the unsent bytes per connection, so that on a compressed link they fit in the
    // fixed-size FrameRing.
    this.windowBytes = Math.min(bounds.replicaWindowBytes(), Connection.WRITABLE_BYTES);
    this.commit = commit;
    this.backlog = backlog;
    this.feeder = feeder;
    this.aof = aof;
    this.threads = threads;
  }

  /**
   * Creates an unstarted sender for one connection.
   *
   * @param compression null for an uncompressed link
   * @param isSynchronous whether commits wait for this replica. Asynchronous replicas get only
   *     committed writes, because a failover may discard uncommitted ones.
   */
  public ReplicaSender senderTo(
      Connection connection,
      @Nullable LinkCompression compression,
      ReplicaSender.Listener listener,
      boolean isSynchronous) {
    LongUnaryOperator limit = isSynchronous ? LongUnaryOperator.identity() : commit::limit;
    return new ReplicaSender(connection, compression, this, listener, limit);
  }

  public CommitOffset commit() {
    return commit;
  }

  /** The limit on stream bytes outstanding on one connection. */
  long windowBytes() {
    return windowBytes;
  }

  public Backlog backlog() {
    return backlog;
  }

  public Feeder feeder() {
    return feeder;
  }

  public CurrentAof aof() {
    return aof;
  }

  public TransferThreads threads() {
    return threads;
  }

  public ReplicationCounters counters() {
    return counters;
  }

  /** Negotiates the compression of a link; null for a plain link. Executor thread. */
  public @Nullable LinkCompression compressionFor(Replica replica, ReplicationOptions terms) {
    if (!terms.compressesFor(replica.options().has(Capability.MILLRACE))
        || !replica.options().has(Capability.ZSTD)
        || !replica.options().acknowledges()) {
      return null;
    }
    BaseFormat compressed =
        replica.options().has(Capability.MILLRACE) ? BaseFormat.FRAMES : BaseFormat.ONE_FRAME;
    return new LinkCompression(
        replica.options().has(Capability.EOF) ? compressed : BaseFormat.PLAIN, counters());
  }
}
