package dev.millrace.engine.following.link;

import dev.millrace.aof.zstd.StreamInput;
import dev.millrace.aof.zstd.UndecodableException;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.replication.LinkStatus;
import dev.millrace.engine.replication.transfer.ReplicationCounters;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The link to a master: connects, shakes hands, asks by PSYNC for what is missing, receives a whole
 * dataset when the master answers so, then hands the stream to the executor as it comes; and begins
 * again whenever the link breaks.
 *
 * <pre>
 *   CONNECT → CONNECTING → HANDSHAKE ─┬─ +CONTINUE ──────────────────────────────┬→ CONNECTED
 *                                     ├─ +FULLRESYNC → SYNC (received, installed) ┤
 *                                     └─ +RDBCHANNELSYNC, +DUALCHANNELSYNC → SYNC ┘
 *                    (the same, by a second connection; the stream is kept meanwhile)
 * </pre>
 *
 * <p>L7: the executor has at most {@value ChunkPool#CHUNKS_MAX} chunks of the stream waiting; then
 * reading stops, and the master sees a full socket.
 *
 * <p>Owned by: its own thread; the accessors and {@link #close} any thread.
 */
public final class MasterLink implements LinkStatus, Runnable, AutoCloseable {
  /** How far the link has come. */
  public enum State {
    CONNECT("connect"),
    CONNECTING("connecting"),
    HANDSHAKE("handshake"),
    SYNC("sync"),
    CONNECTED("connected");

    private final String word;

    State(String word) {
      this.word = word;
    }
  }

  /**
   * Where our stream stands, and under which name the master knows what came before.
   *
   * @param nothing that there is nothing to continue: the whole dataset is wanted
   */
  public record Position(ReplicationId id, long offset, boolean nothing) {}

  /** A dataset that is being received. */
  public interface Copy extends AutoCloseable {
    /**
     * Takes the RDB, which ends where the channel does.
     *
     * @throws UnloadableCopyException when it is whole and cannot be loaded
     */
    void receive(ReadableByteChannel rdb) throws IOException, InterruptedException;

    /** It is complete: it replaces the dataset and the stream goes on from it (L5). */
    void install() throws IOException, InterruptedException;

    /** Gives it up when it was not installed. */
    @Override
    void close() throws IOException;
  }

  /** What the link needs of its server. Called on the link's thread. */
  public interface Follower extends MasterHistory.Reader {
    /** What is to be asked for, once everything received has been applied. */
    Position position(MasterLink link) throws InterruptedException;

    /** A failover skips {@link #vet}: whether the link must connect again to make up for that. */
    default boolean mustVetAfterFailover(MasterConnection open) throws IOException {
      return false;
    }

    /** What the master said to PSYNC … FAILOVER: whether it is one now. */
    void failoverAnswered(MasterLink link, boolean accepted) throws InterruptedException;

    /** The master goes on from there; {@code id} is the name it has now, null when unchanged. */
    void continued(MasterLink link, @Nullable ReplicationId id) throws InterruptedException;

    /**
     * The master sends its whole dataset as of {@code offset}.
     *
     * @param bytes its length, -1 when the master did not say
     */
    Copy copy(MasterLink link, ReplicationId id, long offset, long bytes)
        throws IOException, InterruptedException;

    /** Null if every full sync begins at its first byte. */
    default @Nullable BaseResumer resumer() {
      return null;
    }

    /**
     * The next bytes of the stream; {@code done} is run once they are applied, and frees the array
     * for reuse.
     */
    void apply(MasterLink link, byte[] bytes, int length, Runnable done);
  }

  private static final Logger LOG = LoggerFactory.getLogger(MasterLink.class);

  private final Environment environment;
  private final ReplicaOf master;
  private final Follower follower;
  private final MasterLinkSettings settings;
  private final ReplicationCounters counters;
  private final ChunkPool chunks = new ChunkPool();
  private final Thread thread;
  private final Wakeup closing;

  // Until the replica that is to be the master has answered.
  private volatile boolean failover;
  private volatile State state = State.CONNECT;
  private volatile boolean closed;
  private volatile @Nullable MasterConnection connection;

  private final RdbChannel channel;
  private volatile @Nullable StreamInput stream;
  private volatile long lastIoNanos;
  private volatile boolean heardOf;
  private final LinkHistory history = new LinkHistory();
  private final LinkLoss loss = new LinkLoss();
  private volatile @Nullable LinkEnds ends;
  private final DatasetReceiver datasets;
  private final Acknowledgements acks;
  private final AtomicReference<@Nullable Map<String, String>> fullSync = new AtomicReference<>();

  // The master knows nothing of acknowledgements, and would answer them in the stream.
  private volatile boolean bySync;

  // The master sends no dataset where it would send one.
  private volatile boolean withoutDataset;

  // Bytes were applied whose frame then turned out to be corrupt (L5), or the follower requires it.
  // The link's thread only.
  private boolean needsFullSync;

  /** A link that is not connected yet; {@link #start} begins. */
  public MasterLink(
      ReplicaOf master,
      Follower follower,
      MasterLinkSettings settings,
      ReplicationCounters counters) {
    this.environment = settings.machine().environment();
    this.closing = new Wakeup(environment);
    this.counters = counters;
    this.master = master;
    this.follower = follower;
    this.settings = settings;
    this.datasets = new DatasetReceiver(this, follower, this::heard);
    this.channel = new RdbChannel(settings, this::isClosed, this::heard);
    this.acks = new Acknowledgements(environment, new ReplicaProgress(settings::isSynchronous));
    this.thread = environment.newThread("master-link", this);
  }

  /** Begins to connect. */
  public void start() {
    thread.start();
    environment.newThread("master-ack", this::acknowledgeRegularly).start();
  }

  /** Asks the replica we connect to to be the master; before {@link #start}. */
  public void askForFailover() {
    failover = true;
  }

  /** Rules out a partial resync. The link's thread. */
  public void requireFullSync() {
    needsFullSync = true;
  }

  /** Whether it is still to be asked. */
  public boolean asksForFailover() {
    return failover;
  }

  public State state() {
    return state;
  }

  @Override
  public String stateWord() {
    return state.word;
  }

  @Override
  public boolean isConnected() {
    return state == State.CONNECTED;
  }

  @Override
  public long silentNanos() {
    boolean linked = state == State.CONNECTED || state == State.SYNC;
    return linked && heardOf ? environment.nanoTime() - lastIoNanos : -1;
  }

  /** Between which addresses the stream comes; null while it does not. */
  public @Nullable LinkEnds ends() {
    return state == State.CONNECTED ? ends : null;
  }

  @Override
  public long downSinceMillis() {
    return history.lastLossMillis();
  }

  public LinkHistory history() {
    return history;
  }

  /** Length of the dataset that is being received; -1 when the master did not say. */
  public long copyBytes() {
    return datasets.bytes();
  }

  /** How much of it has come. */
  public long copyBytesRead() {
    return datasets.bytesRead();
  }

  @Override
  public long heardNanos() {
    return heardOf ? lastIoNanos : 0;
  }

  /** A full sync with these auxiliary RDB fields has replaced the dataset. */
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

  /** Ends the link for good; what it has handed over and was not applied is dropped. */
  @Override
  public void close() {
    closed = true;
    breakOff();
    // While clients are paused, the executor gives back no chunk.
    chunks.close();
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

  /** Whether a dataset that comes by this link is one of no keys, as was asked for. */
  public boolean isWithoutDataset() {
    return withoutDataset;
  }

  /** Whether the stream has begun, and is compressed. */
  public boolean isCompressed() {
    StreamInput input = stream;
    return input != null && input.isCompressed();
  }

  /** How many bytes of the stream wait for the dataset before them. */
  public long streamAheadBytes() {
    StreamAhead kept = channel.streamAhead();
    return kept == null ? 0 : kept.bytesKept();
  }

  /** Breaks the connection for a reason that {@link #downReason} is to tell. */
  public void breakOff(String reason) {
    loss.brokenOff(reason);
    breakOff();
  }

  /** Why the link was lost last, or could not be made; empty when it never was. */
  public String downReason() {
    return loss.reason();
  }

  /** Breaks the connection; the link begins again. */
  public void breakOff() {
    ends = null;
    close(connection);
    close(channel.connection());
  }

  private static void close(@Nullable MasterConnection open) {
    if (open != null) {
      try {
        open.close();
      } catch (IOException e) {
        LOG.debug("closing the master link: {}", e.toString());
      }
    }
  }

  @Override
  public void run() {
    while (!closed) {
      try {
        history.attempted();
        follow();
      } catch (IOException | RuntimeException e) {
        needsFullSync |=
            state == State.CONNECTED
                && e instanceof UndecodableException corrupt
                && corrupt.taintsEarlierBytes();
        if (!closed) {
          loss.report(master, state, e);
        }
      } catch (InterruptedException e) {
        break;
      } finally {
        if (state == State.CONNECTED) {
          history.lost(environment.currentTimeMillis());
        }
        state = State.CONNECT;
        breakOff();
        connection = null;
        channel.forgetStreamAhead();
        closeStream();
      }
      if (!pause(closing, datasets.retryMillis(settings.retryMillis()))) {
        break;
      }
    }
  }

  private void closeStream() {
    StreamInput input = stream;
    stream = null;
    if (input != null) {
      input.close();
    }
  }

  /** Waits so long, or until the signal; false when interrupted. */
  private static boolean pause(Wakeup until, long millis) {
    try {
      boolean _ = until.await(millis);
      return true;
    } catch (InterruptedException e) {
      return false;
    }
  }

  private void follow() throws IOException, InterruptedException {
    state = State.CONNECTING;
    bySync = false;
    try (MasterConnection open = connect()) {
      connection = open;
      if (closed) {
        return;
      }
      state = State.HANDSHAKE;
      withoutDataset = MasterHandshake.shakeHands(open, settings, follower.resumer() != null);
      datasets.offerResumption(open);
      StreamInput input = new StreamInput(open::read, open.hasOfferedZstd());
      stream = input;
      if (resync(open, input)) {
        StreamAhead kept = channel.streamAhead();
        if (kept != null) {
          kept.beLast();
          receive((into, from, length) -> {
            if (kept.bytesKept() == 0) {
              connected(open);
            }
            return kept.take(into, from, length);
          });
          channel.forgetStreamAhead();
        }
        connected(open);
        receive(input::read);
      }
    }
  }

  /** What came while the dataset did is applied: until then this replica lacks old writes. */
  private void connected(MasterConnection open) {
    if (state != State.CONNECTED) {
      ends = open.ends();
      history.up(environment.currentTimeMillis());
      state = State.CONNECTED;
      LOG.info("replicating from master {}:{}", master.host(), master.port());
      // A master that sent its dataset without a file waits for this before it sends more.
      acks.sendSoon();
    }
  }

  private MasterConnection connect() throws IOException {
    return MasterConnection.to(master, settings, counters);
  }

  /** Asks for what is missing; false when the master cannot say yet. */
  private boolean resync(MasterConnection open, StreamInput input)
      throws IOException, InterruptedException {
    Position position = MasterHistory.positionBeside(open, this, follower);
    if (position == null) {
      return false;
    }
    boolean reconnects = failover && follower.mustVetAfterFailover(open);
    String answer = ask(open, position);
    if (failover) {
      failover = false;
      boolean accepted =
          answer.startsWith("+CONTINUE")
              || answer.startsWith("+FULLRESYNC")
              || answer.startsWith("+RDBCHANNELSYNC")
              || answer.startsWith("+DUALCHANNELSYNC");
      follower.failoverAnswered(this, accepted);
      if (!accepted) {
        throw new IOException("the master replied to PSYNC FAILOVER with " + answer);
      }
      if (reconnects) {
        return false;
      }
    }
    String[] words = answer.split(" ", -1);
    switch (words[0]) {
      case "+CONTINUE" -> {
        ReplicationId id = words.length > 1 ? ReplicationId.parse(words[1]) : null;
        LOG.info(
            "Successful partial resynchronization with master. Continuing at offset {}",
            position.offset());
        follower.continued(this, id);
        return true;
      }
      case "+FULLRESYNC" -> {
        receiveCopy(open, DatasetPoint.announcedBy(answer));
        return true;
      }
      case "+RDBCHANNELSYNC", "+DUALCHANNELSYNC" -> {
        channel.receive(open, connect(), input, answer, this::receiveCopy);
        return true;
      }
      case "-NOMASTERLINK", "-LOADING" -> {
        LOG.info("the master is not ready: {}", answer);
        return false;
      }
      default -> {
        LOG.info("Master does not support PSYNC or is in error state (reply: {})", answer);
        receiveByOldSync(open);
        return true;
      }
    }
  }

  /**
   * The way of masters before Redis 2.8, which have neither IDs nor offsets and know no
   * acknowledgements: the dataset, and the stream after it. The history is named by us, and never
   * continued.
   */
  private void receiveByOldSync(MasterConnection open) throws IOException, InterruptedException {
    LOG.info("Retrying with SYNC...");
    open.send("SYNC");
    receiveCopy(open, new DatasetPoint(ReplicationId.random(environment.newRandom()), 0));
    bySync = true;
  }

  private String ask(MasterConnection open, Position position) throws IOException {
    String id = position.id().toString();
    String firstByte = Long.toString(position.offset() + 1);
    if (failover) {
      return open.ask("PSYNC", id, firstByte, "FAILOVER");
    }
    return position.nothing() || needsFullSync
        ? open.ask("PSYNC", "?", "-1")
        : open.ask("PSYNC", id, firstByte);
  }

  private void receiveCopy(MasterConnection open, DatasetPoint stands)
      throws IOException, InterruptedException {
    state = State.SYNC;
    datasets.receive(open, stands);
    needsFullSync = false;
  }

  /** Hands the stream over until it ends, or for as long as the link lasts. */
  private void receive(StreamAhead.Source from) throws IOException, InterruptedException {
    while (!closed) {
      byte[] chunk = chunks.take();
      if (chunk == null) {
        return;
      }
      boolean handedOver = false;
      try {
        int n = from.read(chunk, 0, chunk.length);
        if (n < 0) {
          return;
        }
        heard();
        follower.apply(this, chunk, n, () -> chunks.release(chunk));
        handedOver = true;
      } finally {
        if (!handedOver) {
          chunks.release(chunk);
        }
      }
    }
  }

  private void heard() {
    lastIoNanos = environment.nanoTime();
    heardOf = true;
  }

  private void acknowledgeRegularly() {
    while (!closed) {
      MasterConnection open = connection;
      if (open != null) {
        try {
          if (state == State.CONNECTED && !bySync) {
            open.send(acks.command());
          } else if (state == State.SYNC) {
            open.keepAlive();
          }
        } catch (IOException e) {
          // The reading side meets the same end and says so.
          LOG.debug("acknowledging: {}", e.toString());
        }
      }
      try {
        acks.awaitDue();
      } catch (InterruptedException e) {
        return;
      }
    }
  }
}
