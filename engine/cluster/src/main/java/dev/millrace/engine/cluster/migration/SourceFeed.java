package dev.millrace.engine.cluster.migration;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.StockMaster;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.UnloadableRdbException;
import dev.millrace.engine.rewrite.CommandWriter;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReader;
import dev.millrace.engine.value.ModuleTypes;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.BitSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes the replication stream of a slot migration's source node. The source sees this node as
 * an ordinary replica, but only writes to the migrating slots are applied here. After a disconnect,
 * the stream resumes at its last offset.
 *
 * <p>Owned by: the replication link's thread; any thread may read the status.
 */
final class SourceFeed implements MasterLink.Follower, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SourceFeed.class);

  private final BitSet slots;
  private final TargetNode target;
  private final Delivery delivery;
  private final CommandWriter out;
  private final StreamFilter stream;
  private ReplicationId history;
  private final AtomicInteger fullSyncs = new AtomicInteger();
  private volatile boolean hasBase;
  private volatile boolean isFullSyncAccepted;
  private volatile @Nullable RuntimeException fatalError;

  SourceFeed(BitSet slots, SlotFinder finder, TargetNode target) {
    this.slots = slots;
    this.target = target;
    this.history = ReplicationId.random(target.environment().newRandom());
    this.delivery = new Delivery(target);
    this.out = new CommandWriter(target.lookup(), delivery.restart(), delivery::enqueue);
    this.stream =
        new StreamFilter(
            slots,
            finder,
            target.lookup(),
            out,
            () -> {
              LOG.info(
                  "The migration source was flushed, so the slots imported from it are emptied"
                      + " too");
              delivery.finish();
              target.begin(slots);
              // The migration source was flushed, and this node has emptied the imported slots too.
              // The two nodes match, so no new RDB is needed.
              target.markBaseLoaded();
            });
  }

  /** Whether the migrating slots have been loaded from the source's RDB. */
  boolean hasBase() {
    return hasBase;
  }

  /** Why a command of the source could not be applied, or null. */
  @Nullable RuntimeException failure() {
    return delivery.failure();
  }

  /** How many full syncs the source has started, including those that never sent a byte. */
  int fullSyncs() {
    return fullSyncs.get();
  }

  /** Whether the source has accepted a full sync on this connection. It may still refuse a SYNC. */
  boolean isFullSyncAccepted() {
    return isFullSyncAccepted;
  }

  /**
   * Makes the next connection to the source start with a full sync. Call only while disconnected.
   */
  void discard() {
    hasBase = false;
  }

  /** The source node's replication offset up to which writes are applied here. */
  long offset() {
    return delivery.offset();
  }

  /** The error that makes a retry pointless, or null. */
  @Nullable RuntimeException fatalError() {
    return fatalError;
  }

  @Override
  public MasterLink.Position position(MasterLink link) {
    isFullSyncAccepted = false;
    // Force a full sync if a received command failed to apply, because a partial resync would not
    // resend it.
    if (!delivery.drain()) {
      hasBase = false;
    }
    out.begin(delivery.restart());
    stream.begin(stream.offset());
    return new MasterLink.Position(history, stream.offset(), !hasBase);
  }

  @Override
  public @Nullable MasterHistory vet(
      MasterLink link, MasterLink.Position here, MasterConnection open) throws IOException {
    target.sourceFacts(ModuleTypes.factsOf(new StockMaster(open, target.config())));
    return null;
  }

  /**
   * Returns the position unchanged, because an import never rolls back. After a failover of the
   * source, the new source may be behind this position. The import then starts over with a full
   * sync.
   */
  @Override
  public MasterLink.Position choosePosition(
      MasterLink link, MasterLink.Position here, MasterHistory master) {
    return here;
  }

  @Override
  public void failoverAnswered(MasterLink link, boolean accepted) {
    throw new IllegalStateException("nobody asked for that");
  }

  @Override
  public void onPartialResync(MasterLink link, @Nullable ReplicationId id) {
    if (id != null) {
      history = id;
    }
  }

  @Override
  public void onFullSyncAnnounced() {
    fullSyncs.incrementAndGet();
    isFullSyncAccepted = true;
  }

  @Override
  public MasterLink.Copy startFullSync(MasterLink link, ReplicationId id, long from, long bytes) {
    hasBase = false;
    if (!isFullSyncAccepted) {
      // The reply to SYNC has no announcement.
      onFullSyncAnnounced();
    }
    return new MasterLink.Copy() {
      @Override
      public void receive(ReadableByteChannel rdb) throws IOException {
        loadRdb(rdb);
      }

      @Override
      public void install() {
        history = id;
        stream.begin(from);
        delivery.reached(from);
        target.markBaseLoaded();
        hasBase = true;
      }

      @Override
      public void close() {}
    };
  }

  private void loadRdb(ReadableByteChannel rdb) throws IOException {
    long start = target.environment().nanoTime();
    try (BaseFilter filter = new BaseFilter(slots, out, target.config().encodings);
        RdbReader reader = new RdbReader(rdb, 1, target.config().persistence.rdbchecksum.value())) {
      target.begin(slots);
      reader.read(filter);
      out.flush();
      delivery.finish();
      LOG.info(
          "Copied {} keys of the migrating slots in {} ms",
          filter.keys(),
          (target.environment().nanoTime() - start) / 1_000_000);
    } catch (RdbFormatException e) {
      throw new UnloadableRdbException(String.valueOf(e.getMessage()), e);
    } catch (TargetNode.OutOfRoomException e) {
      fatalError = e;
      throw e;
    }
  }

  @Override
  public MasterLink.StreamSink openStream(MasterLink link, long offset) {
    return (bytes, length) -> apply(link, bytes, length);
  }

  private void apply(MasterLink link, byte[] bytes, int length) {
    try {
      stream.take(bytes, length);
      out.flush();
      delivery.reached(stream.offset());
    } catch (TargetNode.OutOfRoomException e) {
      fatalError = e;
      throw e;
    } catch (CancellationException cancelled) {
      throw cancelled;
    } catch (IOException | RuntimeException e) {
      // It is unknown how much was applied, so start over with a full sync.
      hasBase = false;
      link.disconnect(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void close() {
    stream.close();
    out.close();
    delivery.close();
  }
}
