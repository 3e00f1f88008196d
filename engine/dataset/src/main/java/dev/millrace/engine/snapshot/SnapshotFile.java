package dev.millrace.engine.snapshot;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.TemporaryFile;
import dev.millrace.aof.transfer.RateLimit;
import dev.millrace.aof.transfer.ThreadPriority;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one snapshot file, without forking. A dedicated thread takes raw entries from a {@link
 * SnapshotChannel} and encodes them as RDB.
 *
 * <p>The file is written back as it grows, because a large writeback would stall the AOF's fsync.
 * At the end:
 *
 * <ol>
 *   <li>The checksum is written and the file is fsynced and closed. An earlier crash leaves a
 *       truncated file, which readers reject.
 *   <li>The outcome is reported to the listener on the snapshot thread. Nothing refers to the file
 *       until the listener renames it.
 * </ol>
 *
 * <p>After a failure or an abort, the file is deleted before the outcome is reported.
 *
 * <p>Owned by: its snapshot thread, after {@link #start}.
 */
public final class SnapshotFile {
  // Only a little lower than the threads that serve clients. This thread has to keep up with
  // writers, and a garbage collection stops them all until it gets a core.
  private static final int NICE = 3;
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFile.class);

  /**
   * Snapshot settings.
   *
   * @param compress the setting {@code rdbcompression}
   * @param checksum the setting {@code rdbchecksum}
   * @param softBytes the queue size at which the keyspace scan pauses
   * @param congestedBytes the queue size at which writers wait
   * @param bytesPerSecond the setting {@code snapshot-max-rate}, read at each step; 0 means
   *     unlimited
   * @param keyDelay the artificial delay per key
   * @param directory where the scratch file is created; null for memory
   */
  public record Options(
      boolean compress,
      boolean checksum,
      long softBytes,
      long congestedBytes,
      LongSupplier bytesPerSecond,
      SnapshotDelay keyDelay,
      @Nullable Path directory,
      Environment environment) {
    private static final Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir"));

    /** Creates options without a rate limit or delay. */
    public Options(boolean compress, boolean checksum, long softBytes, long congestedBytes) {
      this(
          compress,
          checksum,
          softBytes,
          congestedBytes,
          () -> 0,
          SnapshotDelay.NONE,
          TEMPORARY,
          Environment.SYSTEM);
    }

    /**
     * The default options, with compression and checksum enabled. The keyspace scan pauses when 4
     * MiB are queued, and write commands wait when 32 MiB are queued.
     */
    public static final Options DEFAULT = new Options(true, true, 4L << 20, 32L << 20);
  }

  /**
   * A database's size at the snapshot point, written before its first key.
   *
   * @param keys number of keys
   * @param expiring number of keys with an expiry
   */
  public record DatabaseSize(long keys, long expiring) {}

  private final Environment environment;
  private final SnapshotStore store;
  private final Path path;
  private final RdbHeader header;
  private final List<DatabaseSize> sizes;
  private final Options options;
  private final LongSupplier nanoClock;
  private final Consumer<SnapshotOutcome> whenEnded;
  private final SnapshotChannel channel;
  private List<byte[]> libraries = List.of();
  private IntConsumer whenConsumed = _ -> {};

  /**
   * A lock that tells other servers that the temporary file is in use. It is held from the file's
   * creation until the file is renamed or deleted.
   */
  private @Nullable TemporaryFile fileLock;

  /**
   * @param path a temporary file name; {@code whenEnded} must rename the file
   * @param sizes the database sizes at the snapshot point, by index
   * @param nanoClock for measuring the duration
   * @param whenEnded called once with the outcome, on the snapshot thread
   */
  public SnapshotFile(
      SnapshotStore store,
      Path path,
      RdbHeader header,
      List<DatabaseSize> sizes,
      Options options,
      LongSupplier nanoClock,
      Consumer<SnapshotOutcome> whenEnded) {
    this.environment = options.environment();
    this.store = store;
    this.path = path;
    this.header = header;
    this.sizes = List.copyOf(sizes);
    this.options = options;
    this.nanoClock = nanoClock;
    this.whenEnded = whenEnded;
    this.channel =
        new SnapshotChannel(
            environment,
            options.softBytes(),
            options.congestedBytes(),
            bytes -> whenConsumed.accept(bytes));
  }

  /** Sets the function library sources to save, as of the snapshot point. */
  public SnapshotFile libraries(List<byte[]> sources) {
    libraries = List.copyOf(sources);
    return this;
  }

  /**
   * Sets a callback that the snapshot thread runs with the size of each consumed chunk, and with 0
   * for each piece that it reads back from the scratch file.
   */
  public SnapshotFile whenConsumed(IntConsumer listener) {
    whenConsumed = listener;
    return this;
  }

  /** Starts the snapshot thread and returns the channel that feeds it. */
  public SnapshotChannel start() {
    ThreadPriority.newLowPriorityThread(environment, "millrace-snapshot", NICE, this::run).start();
    return channel;
  }

  private void run() {
    long start = nanoClock.getAsLong();
    Progress progress = new Progress();
    Throwable failure = null;
    try {
      write(progress);
    } catch (IOException e) {
      failure = FileErrors.withReadableMessage(e);
    } catch (InterruptedException | RuntimeException | OutOfMemoryError | AssertionError e) {
      failure = e;
    }
    boolean aborted = channel.wasAborted();
    if (failure != null) {
      channel.fail();
    }
    try {
      if (failure != null || aborted) {
        delete();
      }
      Result result = aborted ? Result.ABORTED : failure != null ? Result.FAILED : Result.DONE;
      long duration = nanoClock.getAsLong() - start;
      whenEnded.accept(
          new SnapshotOutcome(
              result, path, progress.bytes, progress.keys, duration, aborted ? null : failure));
    } catch (RuntimeException e) {
      LOG.error("Cannot report the result of snapshot {}", path, e);
    } finally {
      if (fileLock != null) {
        fileLock.close();
      }
      channel.drain();
    }
  }

  private void write(Progress progress) throws IOException, InterruptedException {
    try (SnapshotStore.Target target = store.create(path)) {
      fileLock = TemporaryFile.hold(path);
      WritableByteChannel out = new RateLimitedChannel(new FsyncingChannel(target));
      try (RdbWriter writer = new RdbWriter(out, options.compress(), options.checksum())) {
        writer.header(header);
        for (byte[] library : libraries) {
          writer.functionLibrary(library);
        }
        encode(new SnapshotEncoding(writer, sizes), writer, progress);
        if (channel.wasAborted()) {
          return;
        }
        writer.finish();
        progress.bytes = writer.bytes();
      }
      target.force();
    }
  }

  private void encode(SnapshotEncoding encoding, RdbWriter writer, Progress progress)
      throws IOException, InterruptedException {
    try (ScratchSlots scratch = new ScratchSlots(options.directory())) {
      SpilledChunks spilled = new SpilledChunks(scratch, encoding);
      writer.overflowTo(new ScratchOverflow(scratch, spilled));
      while (!channel.wasAborted() && step(encoding, spilled)) {
        // Sleep for rdb-key-save-delay. The queue fills up meanwhile, which slows down the keyspace
        // scan too.
        options.keyDelay.sleepFor(
            environment, encoding.keys() - progress.keys, channel::wasAborted);
        progress.bytes = writer.bytes();
        progress.keys = encoding.keys();
      }
      if (!channel.wasAborted()) {
        encoding.requireComplete();
        spilled.requireComplete();
      }
    }
  }

  /**
   * Encodes about one chunk, or moves (spills) one chunk to the scratch file.
   *
   * <p>Normally, spilled data is encoded first. New chunks stay queued meanwhile, which pauses the
   * keyspace scan. But if the queue grows too long, write commands would have to wait too. This
   * method then drains the queue by spilling, which is much faster than compressing and fsyncing.
   *
   * @return false when nothing is left
   */
  private boolean step(SnapshotEncoding encoding, SpilledChunks spilled)
      throws IOException, InterruptedException {
    boolean spill = channel.shouldSpill();
    if (spilled.hasReady() && !spill) {
      spilled.encodeSome();
      whenConsumed.accept(0);
      return true;
    }
    SnapshotChunk chunk = channel.take();
    if (chunk == null) {
      return false;
    }
    try {
      if (chunk.lane() == SnapshotLane.MAIN && !spill) {
        encoding.encode(chunk.address(), chunk.fill());
        if (chunk.lentBytes() > 0) {
          encoding.encode(chunk.lentAddress(), chunk.lentBytes());
        }
      } else {
        spilled.add(chunk);
      }
    } finally {
      channel.recycle(chunk);
    }
    return true;
  }

  private void delete() {
    try {
      store.delete(path);
    } catch (IOException e) {
      LOG.warn("Cannot delete the incomplete snapshot {}", path, e);
    }
  }

  /**
   * Keeps the compressed blocks of a long string in the scratch file. They take the slots that the
   * string's own fragments have left, so the file hardly grows.
   */
  private final class ScratchOverflow implements PackedBlocks.Overflow {
    private final ScratchSlots scratch;
    private final SpilledChunks spilled;

    ScratchOverflow(ScratchSlots scratch, SpilledChunks spilled) {
      this.scratch = scratch;
      this.spilled = spilled;
    }

    @Override
    public long put(ByteBuffer page) throws IOException {
      return scratch.put(page);
    }

    @Override
    public void take(long extent, ByteBuffer into) throws IOException {
      if (channel.wasAborted()) {
        throw new IOException("the snapshot was cancelled");
      }
      // The whole string is written within one step, which can take seconds. Writers must not wait
      // for that.
      SnapshotChunk chunk;
      while (channel.shouldSpill() && (chunk = takeQueued()) != null) {
        try {
          spilled.add(chunk);
        } finally {
          channel.recycle(chunk);
        }
      }
      scratch.take(extent, into);
      whenConsumed.accept(0);
    }

    private @Nullable SnapshotChunk takeQueued() throws IOException {
      try {
        return channel.take();
      } catch (InterruptedException e) {
        throw new IOException("the snapshot was interrupted", e);
      }
    }
  }

  /** Counts the bytes and keys written, so that they can be reported even after a failure. */
  private static final class Progress {
    long bytes;
    long keys;
  }

  /**
   * Limits the snapshot's write rate, which also slows down the keyspace scan.
   *
   * <p>Before a command changes an unsaved key, it queues the old value for the snapshot. If that
   * queue grows too long ({@link SnapshotChannel#isBehind}), the rate limit is suspended.
   */
  private final class RateLimitedChannel implements WritableByteChannel {
    private final WritableByteChannel to;
    private final RateLimit limit = new RateLimit(environment, options.bytesPerSecond());
    private final BooleanSupplier stopWaiting = () -> channel.wasAborted() || channel.isBehind();

    RateLimitedChannel(WritableByteChannel to) {
      this.to = to;
    }

    @Override
    public int write(ByteBuffer bytes) throws IOException {
      int end = bytes.limit();
      int start = bytes.position();
      while (bytes.position() < end) {
        bytes.limit(bytes.position() + (int) limit.step(end - bytes.position()));
        limit.throttle(to.write(bytes), stopWaiting);
      }
      return end - start;
    }

    @Override
    public boolean isOpen() {
      return to.isOpen();
    }

    @Override
    public void close() throws IOException {
      to.close();
    }
  }

  /** Fsyncs the file every few MiB. */
  private static final class FsyncingChannel implements WritableByteChannel {
    private final SnapshotStore.Target target;
    private long unsynced;

    FsyncingChannel(SnapshotStore.Target target) {
      this.target = target;
    }

    @Override
    public int write(ByteBuffer bytes) throws IOException {
      int written = target.write(bytes);
      unsynced += written;
      if (unsynced >= target.unsyncedBytesMax()) {
        target.force();
        unsynced = 0;
      }
      return written;
    }

    @Override
    public boolean isOpen() {
      return target.isOpen();
    }

    @Override
    public void close() throws IOException {
      target.close();
    }
  }
}
