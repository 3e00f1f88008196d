package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.resync.BaseMismatchException;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.link.BaseResumer;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Receives an {@link EarlyBase} into its file, on a link of its own that touches no server state.
 *
 * <p>Owned by: the link's thread. The executor calls the methods that are not callbacks.
 */
final class EarlyDownload implements MasterLink.Follower, BaseResumer, AutoCloseable {
  /** A complete base, whose store is the executor's until {@link #close}. */
  record Arrived(FullSyncStore store, long offset, long bytes, MasterHistory master) {}

  private final MasterLink.Position position;
  private final List<String> options;
  private final PartialBaseKeeper partialBase;
  private final SegmentedLog log;
  private final MasterLink ownLink;
  private final CountDownLatch closed = new CountDownLatch(1);
  private @Nullable MasterHistory reported;
  private volatile @Nullable Arrived arrived;

  @SuppressWarnings("this-escape") // the link calls back only after start()
  EarlyDownload(
      MasterLink.Position position,
      List<String> options,
      PartialBaseKeeper partialBase,
      SegmentedLog log,
      Function<MasterLink.Follower, MasterLink> links) {
    this.position = position;
    this.options = options;
    this.partialBase = partialBase;
    this.log = log;
    this.ownLink = links.apply(this);
  }

  void start() {
    ownLink.start();
  }

  @Nullable Arrived arrived() {
    return arrived;
  }

  @Override
  public void close() {
    ownLink.close();
    closed.countDown();
  }

  /** Ends the link without an error in the server log. The later one reports what matters. */
  private IOException giveUp() {
    ownLink.close();
    return new IOException("the master sends no base first");
  }

  @Override
  public MasterLink.Position position(MasterLink link) {
    return position;
  }

  @Override
  public @Nullable MasterHistory vet(
      MasterLink link, MasterLink.Position local, MasterConnection connection) throws IOException {
    List<String> words = new ArrayList<>(List.of("REPLCONF", BaseFirstTerms.ONLY_OPTION, "1"));
    words.addAll(options);
    // Any master that refuses these would answer the PSYNC as usual.
    if (!connection.request(words.toArray(String[]::new)).equals("+OK")) {
      throw giveUp();
    }
    reported = MasterHistory.query(connection);
    return null;
  }

  @Override
  public MasterLink.Position choosePosition(
      MasterLink link, MasterLink.Position local, MasterHistory master) {
    return local;
  }

  @Override
  public void onBaseFirst(MasterLink link, ReplicationId id, long baseOffset) {
    // Nothing changes until the base is complete.
  }

  @Override
  public BaseResumer resumer() {
    return this;
  }

  @Override
  public @Nullable BasePart receivedPart() throws InterruptedException {
    return partialBase.receivedPart();
  }

  @Override
  public MasterLink.Copy beginFullSync(
      MasterLink link, ReplicationId id, BasePart start, BaseTrailer trailer)
      throws IOException, InterruptedException {
    FullSyncStore store =
        link.isBaseFirst() ? partialBase.acquire(link, start, trailer, log) : null;
    if (store == null) {
      throw giveUp();
    }
    MasterHistory known = reported;
    MasterHistory master =
        known != null && known.history().id().equals(id) ? known : MasterHistory.ofId(id);
    return new MasterLink.Copy() {
      @Override
      public void receive(ReadableByteChannel rdb) throws IOException {
        try {
          arrived = new Arrived(store, start.base().offset(), store.store(rdb), master);
        } catch (BaseMismatchException e) {
          store.reject();
          throw e;
        }
      }

      @Override
      public void install() throws IOException, InterruptedException {
        // The master need not queue the stream for a link that will not read it.
        link.close();
        closed.await();
        throw giveUp();
      }

      @Override
      public void close() throws IOException {
        store.close();
      }
    };
  }

  @Override
  public IOException outOfSpace(MasterLink link, IOException cause) {
    return giveUp();
  }

  @Override
  public MasterLink.Copy startFullSync(MasterLink link, ReplicationId id, long offset, long bytes)
      throws IOException {
    throw giveUp();
  }

  @Override
  public void failoverAnswered(MasterLink link, boolean accepted) {
    throw new IllegalStateException("this link asks for no failover");
  }

  @Override
  public void onPartialResync(MasterLink link, @Nullable ReplicationId id) {
    link.close();
  }

  @Override
  public MasterLink.StreamSink openStream(MasterLink link, long offset) {
    link.close();
    return (_, _) -> {};
  }
}
