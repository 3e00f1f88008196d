package dev.millrace.engine.replication.resync;

import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.transfer.BaseFile;
import dev.millrace.aof.transfer.GrowingBase;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.replication.attached.Replica;
import dev.millrace.engine.replication.attached.ReplicaFeeds;
import dev.millrace.engine.replication.attached.ReplicaSender;
import dev.millrace.engine.replication.attached.ResyncAudit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica that gets a base, and then the stream after it, on one connection.
 *
 * <p>Owned by: executor thread.
 */
abstract sealed class BaseRecipient implements FullSyncs.Waiter {
  private static final Logger LOG = LoggerFactory.getLogger(BaseRecipient.class);

  final Replica replica;
  private final ReplicaSender sender;
  private final ReplicaFeeds feeds;
  private final BaseResumptions resumptions;
  private final Supplier<ReplicationHistory> history;

  private BaseRecipient(
      Replica replica,
      ReplicaSender sender,
      ReplicaFeeds feeds,
      BaseResumptions resumptions,
      Supplier<ReplicationHistory> history) {
    this.replica = replica;
    this.sender = sender;
    this.feeds = feeds;
    this.resumptions = resumptions;
    this.history = history;
  }

  /** The base replaces all that the replica has. */
  static final class Full extends BaseRecipient {
    private final boolean isAnnounced;

    /** Legacy SYNC is not announced. */
    Full(
        Replica replica,
        ReplicaSender sender,
        boolean isAnnounced,
        ReplicaFeeds feeds,
        BaseResumptions resumptions,
        Supplier<ReplicationHistory> history) {
      super(replica, sender, feeds, resumptions, history);
      this.isAnnounced = isAnnounced;
    }

    @Override
    public boolean isRdbOnly() {
      // Assume that a legacy SYNC comes from a backup tool, which fetches only the RDB.
      return !isAnnounced;
    }

    @Override
    public boolean needsCurrentBase() {
      return replica.needsCurrentBase();
    }

    @Override
    public void snapshotAt(long offset, int database) {
      if (isAnnounced) {
        announce("+FULLRESYNC", offset);
      }
    }
  }

  /** The base comes first, and must lie after the replica's offset. */
  static final class Returning extends BaseRecipient {
    /** It shares a running snapshot that spares it all but this part of what it has missed. */
    private static final int SHARED_DIVISOR = 4;

    private final long start;

    Returning(
        Replica replica,
        ReplicaSender sender,
        long start,
        ReplicaFeeds feeds,
        BaseResumptions resumptions,
        Supplier<ReplicationHistory> history) {
      super(replica, sender, feeds, resumptions, history);
      this.start = start;
    }

    @Override
    public boolean canDoWithout() {
      return true;
    }

    @Override
    public long sharedBytesMax(long end) {
      return (end - start) / SHARED_DIVISOR;
    }

    @Override
    public boolean needsCurrentBase() {
      return true;
    }

    @Override
    public void snapshotAt(long offset, int database) {
      ResyncAudit.Entry resync = replica.resync();
      if (resync != null) {
        resync.skippedBytes(offset - start);
      }
      announce(BaseFirstTerms.REPLY, offset);
    }
  }

  /** Has {@code fullSyncs} send {@code held}, or else find a base. */
  final void request(FullSyncs fullSyncs, @Nullable BaseFile held) {
    replica.enter(Replica.State.WAIT_BASE);
    sender.keepalive().start();
    fullSyncs.request(this, held);
  }

  final void announce(String reply, long offset) {
    sender.sendLine(reply + " " + history.get().id() + " " + offset + "\r\n");
  }

  @Override
  public final void ready(BaseFile base) {
    if (sender.isClosed()) {
      base.close();
      return;
    }
    replica.enter(Replica.State.sending(base));
    ResyncAudit.Entry resync = replica.resync();
    if (resync != null) {
      resync.recordBase(base);
    }
    feeds.feeder().add(sender);
    sender.startFromBase(resumptions.announce(replica, sender, base), replica);
  }

  @Override
  public final boolean accepts(GrowingBase base) {
    return !sender.isClosed() && replica.options().accepts(base);
  }

  @Override
  public final void completed(long bytesToSend) {
    replica.enter(Replica.State.SEND_BASE);
    ResyncAudit.Entry resync = replica.resync();
    if (resync != null) {
      resync.recordBaseBytes(bytesToSend);
    }
  }

  @Override
  public final void failed(String reason) {
    LOG.warn("full sync of replica {} failed: {}", replica.remoteAddress(), reason);
    ReplicaLinks.close(replica);
  }
}
