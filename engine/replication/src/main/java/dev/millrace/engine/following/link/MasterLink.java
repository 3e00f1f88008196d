package dev.millrace.engine.following.link;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.aof.zstd.UndecodableException;
import dev.millrace.backlog.Cooldown;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.connection.LinkEnds;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.replication.role.LinkStatus;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The link to a master. It connects, performs the handshake, sends PSYNC, receives a full sync if
 * required, and then passes the replication stream to the executor. It reconnects whenever the
 * connection breaks.
 *
 * <p>While the executor is behind, reading stops, which applies TCP backpressure to the master (law
 * L7).
 *
 * <p>Owned by: its own thread; any thread may call the accessors and {@link #close}.
 */
public final class MasterLink implements LinkStatus, Runnable, AutoCloseable {
  /** The most bytes of the replication stream that are read at once. */
  public static final int CHUNK_BYTES = 128 << 10;

  /**
   * The replication ID and offset to request in PSYNC.
   *
   * @param wantsFullSync true if the replica has no usable data to continue from, and asks for a
   *     full sync
   */
  public record Position(ReplicationId id, long offset, boolean wantsFullSync) {}

  /** A dataset that is being received. */
  public interface Copy extends AutoCloseable {
    /**
     * Reads the RDB up to the end of the channel.
     *
     * @throws UnloadableRdbException if the RDB's content cannot be loaded
     */
    void receive(ReadableByteChannel rdb) throws IOException, InterruptedException;

    /**
     * Replaces the live dataset with the fully received one. Replication continues from the new
     * dataset's offset (law L5).
     */
    void install() throws IOException, InterruptedException;

    /** Discards the received dataset unless it was installed. */
    @Override
    void close() throws IOException;
  }

  /** Receives the replication stream of one connection. */
  public interface StreamSink extends AutoCloseable {
    /** Takes the next bytes. Blocks while too many earlier ones are waiting to be applied. */
    void write(byte[] bytes, int length) throws InterruptedException;

    /** Called when the connection has ended. Complete commands are still applied. */
    @Override
    default void close() {}
  }

  /** The link's callbacks into the server. Called on the master link thread. */
  public interface Follower extends MasterHistory.Reader {
    /** Applies all received commands, and returns the replication ID and offset for PSYNC. */
    Position position(MasterLink link) throws InterruptedException;

    /**
     * Whether the new master must be checked with {@link #vet} after a FAILOVER. If so, the link
     * reconnects, because only a normal handshake runs that check.
     */
    default boolean mustVetAfterFailover(MasterLink link, MasterConnection conn)
        throws IOException {
      return false;
    }

    /** Whether to ask for a full sync, although the dataset could continue from its position. */
    default boolean beginsRepair(MasterLink link, MasterConnection conn)
        throws IOException, InterruptedException {
      return false;
    }

    /** The arguments of a REPLCONF that precedes a PSYNC at our position; empty for none. */
    default List<String> returnOptions(MasterLink link) throws InterruptedException {
      return List.of();
    }

    /**
     * Called when the master has accepted our position, but sends a later base first. The base is
     * then received like a full sync.
     *
     * @param id the master's current ID
     */
    default void onBaseFirst(MasterLink link, ReplicationId id, long baseOffset)
        throws IOException, InterruptedException {
      throw new IOException("the master sends a base first, which this replica has not asked for");
    }

    /** Reports whether the target accepted PSYNC … FAILOVER and became the master. */
    void failoverAnswered(MasterLink link, boolean accepted) throws InterruptedException;

    /**
     * Called after a successful partial resync. {@code id} is the master's current ID, or null if
     * unchanged.
     */
    void onPartialResync(MasterLink link, @Nullable ReplicationId id) throws InterruptedException;

    /** Called when PSYNC has been answered with a full sync. Its RDB may come later, or never. */
    default void onFullSyncAnnounced() {}

    /**
     * Starts receiving a full sync at {@code offset}.
     *
     * @param bytes the RDB size, or -1 if unknown
     */
    Copy startFullSync(MasterLink link, ReplicationId id, long offset, long bytes)
        throws IOException, InterruptedException;

    /** Called when a full sync has failed for lack of disk space. Returns the error to report. */
    default IOException outOfSpace(MasterLink link, IOException cause) {
      return cause;
    }

    /** The callbacks for resuming an interrupted full sync, or null if that is not supported. */
    default @Nullable BaseResumer resumer() {
      return null;
    }

    /** Called when the replication stream begins at {@code offset}, after any kind of resync. */
    StreamSink openStream(MasterLink link, long offset) throws InterruptedException;
  }

  private static final Logger LOG = LoggerFactory.getLogger(MasterLink.class);

  /** A little longer than the usual pause between two attempts. */
  private static final long RECENT_LOSS_MILLIS = 1200;

  private final Environment environment;
  private final ReplicaOf master;
  private final Follower follower;
  private final MasterLinkSettings settings;
  private final ReplicationCounters counters;
  private final Thread thread;
  private final Wakeup closing;
  private final Cooldown recentLoss = new Cooldown(RECENT_LOSS_MILLIS);

  // True if this link was created for FAILOVER and its peer has not replied to PSYNC FAILOVER yet.
  private volatile boolean failover;
  private volatile LinkState state = LinkState.CONNECT;
  private volatile boolean closed;
  private volatile LinkSession session;

  private final RdbChannel channel;
  private volatile long lastIoNanos;
  private volatile boolean hasReceivedData;
  private final LinkHistory history;
  private final LinkLoss loss = new LinkLoss();
  private final DatasetReceiver datasets;
  private final Acknowledgements acks;
  private final AtomicReference<@Nullable Map<String, String>> fullSync = new AtomicReference<>();

  // Forces the next sync to be a full sync. Set by requireFullSync(). Also set if the compressed
  // replication stream is corrupt, and we have already applied part of the corrupt frame (law L5).
  // Link thread only.
  private boolean needsFullSync;

  // How far the master's stream has arrived on this connection. Written by the link thread only.
  private volatile long streamOffset;

  /** Creates an unconnected link; call {@link #start} to connect. */
  public MasterLink(
      ReplicaOf master,
      Follower follower,
      MasterLinkSettings settings,
      ReplicationCounters counters) {
    this.environment = settings.machine().environment();
    this.closing = new Wakeup(environment);
    this.history = new LinkHistory(environment::nanoTime);
    this.counters = counters;
    this.master = master;
    this.follower = follower;
    this.settings = settings;
    this.datasets = new DatasetReceiver(this, follower, this::recordActivity);
    this.channel = new RdbChannel(settings, this::isClosed, this::recordActivity);
    this.acks = new Acknowledgements(environment, new ReplicaProgress(settings::isSynchronous));
    this.session = newSession();
    this.thread = environment.newThread("master-link", this);
  }

  private LinkSession newSession() {
    return new LinkSession(this, follower, settings, datasets, channel);
  }

  /** Begins to connect. */
  public void start() {
    thread.start();
    environment.newThread("master-ack", this::ackLoop).start();
  }

  /**
   * Makes the link send PSYNC FAILOVER, which asks the peer to become the master. Call before
   * {@link #start}.
   */
  public void askForFailover() {
    failover = true;
  }

  /** Forces the next sync to be a full sync. Link thread only. */
  public void requireFullSync() {
    needsFullSync = true;
  }

  /** Whether PSYNC FAILOVER is still pending. */
  public boolean asksForFailover() {
    return failover;
  }

  public LinkState state() {
    return state;
  }

  @Override
  public String stateName() {
    return state.word();
  }

  @Override
  public boolean isConnected() {
    return state == LinkState.CONNECTED;
  }

  @Override
  public long silentNanos() {
    boolean linked = state == LinkState.CONNECTED || state == LinkState.SYNC;
    return linked && hasReceivedData ? environment.nanoTime() - lastIoNanos : -1;
  }

  public boolean isSynchronous() {
    return settings.isSynchronous();
  }

  /** The connection's endpoints, or null unless the link is connected. */
  public @Nullable LinkEnds endpoints() {
    return state == LinkState.CONNECTED ? session.endpoints() : null;
  }

  @Override
  public boolean wasLost() {
    return history.wasLost();
  }

  public LinkHistory history() {
    return history;
  }

  /** Size of the RDB being received, or -1 if unknown. */
  public long rdbBytes() {
    return datasets.bytes();
  }

  /** Bytes of the RDB received so far. */
  public long rdbBytesRead() {
    return datasets.bytesRead();
  }

  @Override
  public long lastReceivedNanos() {
    return hasReceivedData ? lastIoNanos : 0;
  }

  @Override
  public long receivedOffset() {
    return streamOffset;
  }

  /** Records a completed full sync and its auxiliary RDB fields. */
  public void fullSynced(Map<String, String> fields) {
    fullSync.set(fields);
  }

  @Override
  public @Nullable Map<String, String> takeFullSyncFields() {
    return fullSync.getAndSet(null);
  }

  public Acknowledgements acks() {
    return acks;
  }

  /** Closes the link permanently. Data that was delivered but not applied is discarded. */
  @Override
  public void close() {
    closed = true;
    disconnect();

    closing.signal();
    acks.sendSoon();
  }

  /** Waits until the link's thread has ended, after {@link #close}. */
  public void awaitEnd() throws InterruptedException {
    thread.join();
  }

  /** True once {@link #close} was called. */
  public boolean isClosed() {
    return closed;
  }

  /** Whether a full sync on this link carries no keys, as requested by repl-sync-less. */
  public boolean isWithoutDataset() {
    return session.isWithoutDataset();
  }

  /** Whether this connection has asked for a full sync only to repair the dataset. */
  public boolean isRepairing() {
    return session.isRepairing();
  }

  /** Whether this connection has begun with a base that comes before the missed stream. */
  public boolean isBaseFirst() {
    return session.isBaseFirst();
  }

  /** Whether a compressed replication stream is being received. */
  public boolean isCompressed() {
    return session.isCompressed();
  }

  /** Bytes of the replication stream that are buffered while a full sync loads. */
  public long streamAheadBytes() {
    StreamAhead buffered = channel.streamAhead();
    return buffered == null ? 0 : buffered.bufferedBytes();
  }

  @Override
  public void disconnect(String reason) {
    loss.setCloseReason(reason);
    disconnect();
  }

  /** The reason for the last disconnect or failed attempt; empty if there was none. */
  public String downReason() {
    return loss.reason();
  }

  /** Drops a healthy connection to resync, and logs no failure. */
  public void reconnect() {
    loss.expect();
    disconnect();
  }

  /** Drops the connection; the link then reconnects. */
  public void disconnect() {
    session.disconnect();
  }

  @Override
  public void run() {
    while (!closed) {
      boolean wasConnected;
      try {
        history.attempted();
        session = newSession();
        session.replicate();
      } catch (IOException | RuntimeException e) {
        needsFullSync |=
            state == LinkState.CONNECTED
                && e instanceof UndecodableException corrupt
                && corrupt.taintsEarlierBytes();
        if (!closed) {
          loss.report(master, state, e);
        }
      } catch (AssertionError defect) {
        loss.reportDefect(master, defect);
      } catch (InterruptedException e) {
        break;
      } finally {
        wasConnected = state == LinkState.CONNECTED;
        if (wasConnected) {
          history.lost();
        }
        state = LinkState.CONNECT;
        session.end();
      }
      if (!pause(closing, retryMillis(wasConnected))) {
        break;
      }
    }
  }

  /**
   * The pause before the next attempt. A lost link is retried at once, unless the one before was
   * lost only just now: a replica that is stuck at a command loses each new link immediately.
   */
  private long retryMillis(boolean wasConnected) {
    long nowMillis = environment.monotonicMillis();
    boolean isFirst = wasConnected && recentLoss.isOver(nowMillis);
    if (wasConnected) {
      recentLoss.start(nowMillis);
    }
    return isFirst ? 0 : datasets.retryMillis(settings.retryMillis());
  }

  /** Waits for the signal or the timeout; returns false if interrupted. */
  private static boolean pause(Wakeup until, long millis) {
    try {
      boolean _ = until.await(millis);
      return true;
    } catch (InterruptedException e) {
      return false;
    }
  }

  MasterConnection connect() throws IOException {
    return MasterConnection.to(master, settings, counters);
  }

  void enter(LinkState next) {
    state = state.to(next);
  }

  void up() {
    history.up();
    enter(LinkState.CONNECTED);
    LOG.info("replicating from master {}:{}", master.host(), master.port());
    // After a diskless sync, the master waits for this ACK before it starts streaming.
    acks.sendSoon();
  }

  void failoverAnswered() {
    failover = false;
  }

  boolean needsFullSync() {
    return needsFullSync;
  }

  void datasetReceived(long offset) {
    streamOffset = offset;
    needsFullSync = false;
  }

  void receivedUpTo(long offset) {
    streamOffset = offset;
  }

  void recordActivity() {
    lastIoNanos = environment.nanoTime();
    hasReceivedData = true;
  }

  private void ackLoop() {
    while (!closed) {
      session.sendSignOfLife();
      try {
        acks.awaitDue();
      } catch (InterruptedException e) {
        return;
      }
    }
  }
}
