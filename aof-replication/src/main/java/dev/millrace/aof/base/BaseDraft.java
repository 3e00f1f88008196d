package dev.millrace.aof.base;

import dev.millrace.aof.core.Catalog;
import dev.millrace.aof.core.FinishedBase;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.core.SpaceReservation;
import dev.millrace.aof.core.Tail;
import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.retention.LogRetention;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A base snapshot that is being written to a temporary file. Write the dataset to this channel,
 * then call {@link #adopt} to install the file. Closing the draft without that call deletes the
 * file. A file left behind by a crash is harmless.
 *
 * <p>While the draft is open, the segments after the snapshot's offset are not deleted (law L4).
 *
 * <p>Owned by: the snapshot thread. Other threads may read the file up to {@link #bytesWritten}.
 */
public final class BaseDraft implements WritableByteChannel, SpaceReservation {
  /**
   * Extra disk space that a new base snapshot reserves for updating the manifest and the ledger.
   */
  static final long METADATA_RESERVE_BYTES = 16L << 20;

  static final String RENEWAL = "renewal-";

  private static final long CHECK_EVERY_BYTES = 1L << 20;

  /**
   * How far the file may be ahead of the disk: as far as one piece of a segment of the default
   * size, so that they share a slow disk evenly. Fsyncs would bound that too, but one can take
   * seconds, and writers wait for a snapshot that stands still.
   */
  private static final long IN_FLIGHT_BYTES_MAX = 4L << 20;

  /** The same while the AOF is far behind. Much more would make the kernel queue all at once. */
  private static final long AHEAD_OF_BUSY_DISK_BYTES_MAX = 256L << 20;

  private final Catalog log;
  private final LogRetention retention;
  private final long offset;
  private final Pin pin;
  private final long expectedBytes;
  private final String temporaryName;
  private final CRC32C crc = new CRC32C();
  private final CRC32C headCrc = new CRC32C();
  private final @Nullable BaseIdentity received;
  // Written only by the snapshot thread; the journal reads the progress.
  private volatile @Nullable SegmentFile file;
  private volatile long position;
  private volatile boolean done;

  private long writtenBack;
  private long waitedAt;

  /** The journal may write up to this offset before it asks for the free space again. */
  private long roomUpTo;

  /**
   * Creates the temporary file for a base snapshot.
   *
   * @param prefix a part of the file name, such as "sync-" for a full sync. It prevents a name
   *     clash between two drafts at the same offset
   * @param pin protects segments from deletion. The draft releases it on close, or at once if the
   *     file cannot be created
   */
  BaseDraft(BaseDrafts drafts, String prefix, long offset, Pin pin, long expectedBytes)
      throws IOException {
    this.log = drafts.catalog();
    this.retention = drafts.retention();
    this.offset = offset;
    this.pin = pin;
    this.expectedBytes = expectedBytes;
    this.received = null;
    this.temporaryName = LogFiles.TEMPORARY_PREFIX + prefix + new BaseName(offset).fileName();
    try {
      log.store().delete(temporaryName);
      this.file = log.store().create(temporaryName);
    } catch (IOException e) {
      pin.close();
      throw e;
    }
  }

  /**
   * Wraps a base snapshot that was already received from a master and verified, so that {@code
   * SegmentedLog.restart} can install it. Takes ownership of the file.
   */
  BaseDraft(BaseDrafts drafts, BaseIdentity received, SegmentFile file) {
    this.log = drafts.catalog();
    this.retention = drafts.retention();
    this.offset = received.offset();
    this.pin = Check.present(log.pin(Long.MAX_VALUE), "a pin that keeps nothing");
    this.expectedBytes = 0;
    this.received = received;
    this.temporaryName = file.name();
    this.file = file;
    this.position = received.bytes();
  }

  /** The replication offset of the snapshot. */
  public long offset() {
    return offset;
  }

  /** The path of the temporary file, for reading it back. */
  public Path path() throws IOException {
    return log.store().path(temporaryName);
  }

  /** Bytes written so far. */
  public long bytesWritten() {
    return position;
  }

  /**
   * Whether the disk is so full that AOF appends must pause until this base snapshot is installed.
   * The snapshot has priority, because it allows all earlier segments to be deleted. If appends
   * used up the space, the snapshot would fail and the disk would stay full.
   *
   * @param written the AOF's end offset. Appends pause only after the AOF has reached the
   *     snapshot's offset
   */
  @Override
  public boolean isShortOfSpace(long written) throws IOException {
    if (done || written < Math.max(offset, roomUpTo)) {
      return false;
    }
    long spareBytes = log.store().usableBytes() - missingBytes();
    roomUpTo = written + Math.min(spareBytes, CHECK_EVERY_BYTES);
    return spareBytes < 0;
  }

  @Override
  public long reservedBytes() {
    return done || file == null || position >= expectedBytes ? 0 : missingBytes();
  }

  private long missingBytes() {
    return Math.max(0, expectedBytes - position) + METADATA_RESERVE_BYTES;
  }

  /** Whether this is a snapshot of the local dataset rather than another server's. */
  public boolean isRenewal() {
    return temporaryName.startsWith(LogFiles.TEMPORARY_PREFIX + RENEWAL);
  }

  /** Opens the temporary file, which is gone once the draft is installed or closed. Any thread. */
  public SegmentFile openToRead() throws IOException {
    return log.store().openToRead(temporaryName);
  }

  /**
   * The checksum for a provisional {@link BaseIdentity}; null until the head is written. Any
   * thread.
   */
  public @Nullable Integer headCrc32c() {
    return position < BaseIdentity.HEAD_BYTES ? null : (int) headCrc.getValue();
  }

  /** The checksum of the bytes written so far. */
  public int crc32c() {
    return received != null ? received.crc32c() : (int) crc.getValue();
  }

  /**
   * Writes all remaining bytes.
   *
   * @throws DiskFullException if the disk is full; the caller must close the draft
   */
  @Override
  public int write(ByteBuffer bytes) throws IOException {
    int n = bytes.remaining();
    ByteBuffer duplicate = bytes.duplicate();
    long at = position;
    requireSpace(log.store(), retention, temporaryName, at, n);
    openFile().write(bytes, at);
    if (at < BaseIdentity.HEAD_BYTES) {
      headCrc.update(duplicate.slice().limit((int) Math.min(n, BaseIdentity.HEAD_BYTES - at)));
    }
    crc.update(duplicate);
    position = at + n;
    keepPace(at);
    return n;
  }

  /**
   * Waits for the disk in small pieces. What the file has gained on the disk is given back
   * gradually, because writers wait for a snapshot that stands still.
   */
  private void keepPace(long writtenFrom) throws IOException {
    boolean isDiskBehind = isDiskBehind();
    if (!isDiskBehind) {
      openFile().writeBehind(writtenFrom, position);
    }
    long limit = position - (isDiskBehind ? AHEAD_OF_BUSY_DISK_BYTES_MAX : IN_FLIGHT_BYTES_MAX);
    if (limit - writtenBack >= CHECK_EVERY_BYTES && position - waitedAt >= CHECK_EVERY_BYTES) {
      long sinceWait = Math.min(position - waitedAt, position - writtenFrom + CHECK_EVERY_BYTES);
      writeBackPiece(Math.min(limit, writtenBack + 2 * sinceWait));
      waitedAt = position;
    }
  }

  /**
   * Whether so much of the AOF is not fsynced that the kernel may queue all of it at once. A wait
   * for the disk would then last until that is written, and writers would wait for the snapshot.
   */
  private boolean isDiskBehind() {
    return log.writtenOffset() - log.durableOffset()
        > Tail.BATCH_SEGMENTS_MAX * log.options().segmentBytes();
  }

  private void writeBackPiece(long limit) throws IOException {
    long end = Math.min(limit, writtenBack + IN_FLIGHT_BYTES_MAX);
    openFile().writeBack(writtenBack, end);
    writtenBack = end;
  }

  /**
   * Throws if adding {@code bytes} to a file at {@code position} would fill the volume.
   *
   * @param retention first makes room, if the file is in the directory of an AOF
   */
  static void requireSpace(
      SegmentStore store, @Nullable LogRetention retention, String name, long position, int bytes)
      throws IOException {
    long neededBytes = bytes + 2 * CHECK_EVERY_BYTES;
    if ((position + bytes) / CHECK_EVERY_BYTES > position / CHECK_EVERY_BYTES
        && store.usableBytes() < neededBytes
        && (retention == null || !retention.makeRoom(neededBytes))) {
      // Fail the snapshot just before the disk is really full. AOF appends need the remaining
      // space, or client writes would be refused.
      throw new DiskFullException(
          "not enough disk space for " + name, new IOException("No space left on device"));
    }
  }

  /**
   * Installs the draft as the base that a restart loads. Waits until the journal has started a new
   * segment at the snapshot's offset.
   */
  public void adopt() throws IOException {
    retention.adopt(finish());
    done = true;
    pin.close();
  }

  /** Fsyncs the bytes written so far, to limit the amount of dirty data. */
  public void fsync() throws IOException {
    while (position - writtenBack > IN_FLIGHT_BYTES_MAX + CHECK_EVERY_BYTES) {
      writeBackPiece(position);
    }
    openFile().sync();
  }

  /** Fsyncs and closes the file. */
  public FinishedBase finish() throws IOException {
    SegmentFile open = openFile();
    open.sync();
    file = null;
    open.close();
    return new FinishedBase(
        offset, temporaryName, position, crc32c(), log.store().stamp(temporaryName));
  }

  private SegmentFile openFile() throws IOException {
    SegmentFile open = file;
    if (open == null) {
      throw new IOException("the draft of a base at " + offset + " is closed");
    }
    return open;
  }

  @Override
  public boolean isOpen() {
    return file != null;
  }

  /** Deletes the temporary file, unless {@link #adopt} has installed it. Idempotent. */
  @Override
  public void close() throws IOException {
    if (done) {
      return;
    }
    done = true;
    pin.close();
    SegmentFile open = file;
    file = null;
    if (open != null) {
      open.close();
    }
    log.store().delete(temporaryName);
  }
}
