package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.transfer.BaseOffer;
import dev.millrace.aof.transfer.SegmentProtocol;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.following.link.MasterConnection;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the master's newest base on a connection of its own, loads it beside the live dataset,
 * and adds it to the AOF. It never calls into the executor, which reads and advances its {@link
 * Step}.
 *
 * <p>Owned by: its own thread, {@code base-fetch}. The executor calls the methods that are not
 * private.
 */
final class BaseFetch {
  private static final Logger LOG = LoggerFactory.getLogger(BaseFetch.class);

  private static final int BUFFER_BYTES = 256 << 10;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** The executor takes the steps after OFFERED and LOADED, for which the thread waits. */
  enum Step {
    ASKING,
    OFFERED,
    WANTED,
    RECEIVING,
    LOADED,
    SWAPPED,
    ENDED
  }

  /** What the thread needs of the server. */
  interface Host {
    MasterConnection connect() throws IOException;

    void authenticate(MasterConnection connection) throws IOException;

    /** Prepares for a dataset that has function libraries. */
    void loadLua() throws IOException;

    /** Called after each of the thread's steps. */
    void stepped();
  }

  private final Environment environment;
  private final Host host;
  private final SegmentedLog log;
  private final long ownOffset;
  private final LongFunction<RdbLoad> loads;
  private final SecondDatasetRoom room;
  private final Pin pin;
  private final Thread thread;

  private volatile Step step = Step.ASKING;
  private volatile boolean isCancelled;
  private volatile @Nullable MasterConnection connection;
  private volatile @Nullable BaseOffer offer;
  private volatile @Nullable RdbLoad loaded;
  private volatile @Nullable String failure;
  private volatile long loadedBytes;

  private long nextMemoryCheck;

  /**
   * Pins the AOF, so that it is not replaced before the thread has ended.
   *
   * @param loads creates the dataset for a base of so many bytes
   */
  BaseFetch(
      Host host,
      SegmentedLog log,
      long ownOffset,
      LongFunction<RdbLoad> loads,
      SecondDatasetRoom room) {
    this.environment = log.environment();
    this.host = host;
    this.log = log;
    this.ownOffset = ownOffset;
    this.loads = loads;
    this.room = room;
    this.pin = Objects.requireNonNull(log.pin(ownOffset));
    this.thread = environment.newThread("base-fetch", this::run);
  }

  void start() {
    thread.start();
  }

  Step step() {
    return step;
  }

  /** Requires a step after ASKING, and before ENDED. */
  BaseOffer offer() {
    return Objects.requireNonNull(offer);
  }

  /** Requires the step LOADED. */
  RdbLoad loaded() {
    return Objects.requireNonNull(loaded);
  }

  /** Why the thread has ended early; null if the master had no base, or it was cancelled. */
  @Nullable String failure() {
    return failure;
  }

  long loadedBytes() {
    return loadedBytes;
  }

  void want() {
    step = Step.WANTED;
  }

  void swapped() {
    step = Step.SWAPPED;
  }

  /** Makes the thread end soon. The executor takes no step afterwards. */
  void cancel() {
    isCancelled = true;
    disconnect();
  }

  void awaitEnd() throws InterruptedException {
    thread.join();
  }

  private void disconnect() {
    MasterConnection open = connection;
    if (open != null) {
      try {
        open.close();
      } catch (IOException e) {
        LOG.debug("Closing the connection that fetches a base: {}", e.toString());
      }
    }
  }

  private void enter(Step next) {
    step = next;
    host.stepped();
  }

  private void await(BooleanSupplier condition) throws IOException {
    while (!condition.getAsBoolean()) {
      requireNotCancelled();
      environment.parkNanos(POLL_NANOS);
    }
  }

  private void requireNotCancelled() throws IOException {
    if (isCancelled) {
      throw new SocketException("Socket closed");
    }
  }

  private void run() {
    try (pin;
        MasterConnection master = host.connect()) {
      connection = master;
      requireNotCancelled();
      host.authenticate(master);
      offer =
          BaseOffer.parse(master.request("REPLCONF", BaseOffer.DESCRIBE, Long.toString(ownOffset)));
      if (offer != null) {
        if (!room.fits(offer().bytes() * FullSyncConditions.MEMORY_PER_RDB_BYTE)) {
          throw new IOException("there is not enough memory for two datasets");
        }
        enter(Step.OFFERED);
        await(() -> step == Step.WANTED);
        fetch(master, offer());
      }
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      failure = isCancelled ? null : FileErrors.of(e);
    } finally {
      enter(Step.ENDED);
    }
  }

  private void fetch(MasterConnection master, BaseOffer base) throws IOException {
    String sent = master.request("PSYNC", "?", Long.toString(base.offset() + 1), BaseOffer.SEND);
    String checksum = base.equals(BaseOffer.parse(sent)) ? master.line() : "";
    if (!SegmentProtocol.isChecksum(checksum)) {
      throw new IOException("the master has replaced that base");
    }
    try (BaseDraft draft = log.drafts().newFetchedBase(base.offset(), base.bytes())) {
      try (RdbLoad load = loads.apply(base.bytes())) {
        enter(Step.RECEIVING);
        load.loader.ofStoredBase();
        load.read(new Download(master, base.bytes(), draft), this::progressed, this::disconnect);
        if (draft.crc32c() != SegmentProtocol.parseChecksum(checksum)) {
          throw new IOException("the base has arrived with a wrong checksum");
        }
        disconnect();
        if (!load.libraries.isEmpty()) {
          host.loadLua();
        }
        load.dataset.handOver();
        loaded = load;
        enter(Step.LOADED);
        await(() -> step == Step.SWAPPED);
      }
      await(() -> log.openSegmentStart() >= base.offset());
      draft.adopt();
    }
  }

  private void progressed(long bytes) throws IOException {
    requireNotCancelled();
    loadedBytes = bytes;
    if (bytes >= nextMemoryCheck) {
      nextMemoryCheck = bytes + SecondDatasetRoom.CHECK_INTERVAL_BYTES;
      if (!room.hasRoomLeft()) {
        throw new IOException("there is not enough memory for two datasets");
      }
    }
  }

  /** Reads the base from the master, and copies it to its file. Used by the read-ahead thread. */
  private static final class Download implements ReadableByteChannel {
    private final MasterConnection master;
    private final BaseDraft draft;
    private final long bytes;
    private final byte[] buffer = new byte[BUFFER_BYTES];

    Download(MasterConnection master, long bytes, BaseDraft draft) {
      this.master = master;
      this.bytes = bytes;
      this.draft = draft;
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
      long left = bytes - draft.bytesWritten();
      if (left == 0) {
        return -1;
      }
      int length =
          master.read(buffer, 0, (int) Math.min(left, Math.min(buffer.length, into.remaining())));
      draft.write(ByteBuffer.wrap(buffer, 0, length));
      into.put(buffer, 0, length);
      return length;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }
}
