package dev.millrace.aof;

import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.files.FileStamp;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.retention.Pin;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A base being written, in a temporary file that a crash leaves behind as a leftover and nothing
 * else. Write the dataset through the channel, then {@link #adopt}; closing without that removes
 * it. Holds the log from its offset on (L4). Owned by: the snapshot thread.
 */
public final class BaseDraft implements WritableByteChannel {
  /** Left on the volume beside the base, for manifest and ledger. */
  static final long ROOM_BESIDE_BYTES = 16L << 20;

  static final String RENEWAL = "renewal-";

  private static final long CHECK_EVERY_BYTES = 1L << 20;

  private final SegmentedLog log;
  private final long offset;
  private final Pin pin;
  private final long expectedBytes;
  private final String temporaryName;
  private final CRC32C crc = new CRC32C();
  private final @Nullable BaseIdentity received;
  // Written by the snapshot thread alone; the journal looks how far it is.
  private volatile @Nullable SegmentFile file;
  private volatile long position;
  private volatile boolean over;
  private volatile @Nullable FileStamp stamp;

  /**
   * Takes over the pin, also if it throws. Two drafts at one offset can be open at once, so each
   * kind has its own {@code prefix}.
   */
  BaseDraft(SegmentedLog log, String prefix, long offset, Pin pin, long expectedBytes)
      throws IOException {
    this.log = log;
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

  /** Takes over the file of a complete and verified base, for {@link SegmentedLog#restart}. */
  BaseDraft(SegmentedLog log, BaseIdentity received, SegmentFile file) {
    this.log = log;
    this.offset = received.offset();
    this.pin = Check.present(log.pin(Long.MAX_VALUE), "a pin that keeps nothing");
    this.expectedBytes = 0;
    this.received = received;
    this.temporaryName = file.name();
    this.file = file;
    this.position = received.bytes();
  }

  /** Where the dataset stands. */
  public long offset() {
    return offset;
  }

  /** The temporary file, for those who read back what they wrote. */
  public Path path() throws IOException {
    return log.store().path(temporaryName);
  }

  /** Bytes written so far. */
  public long bytesWritten() {
    return position;
  }

  /**
   * Whether the volume is too short for this base, its place in the manifest, and more of the log.
   * The base comes first: once it stands, all of the log before it may go, and without it a full
   * volume would stay full.
   *
   * @param written how far the log is: what comes before the base it must have in any case
   */
  boolean isShortOfRoom(long written) throws IOException {
    return !over && written >= offset && log.store().usableBytes() < missingBytes();
  }

  /** The free space that it still needs for its dataset, for which readers give way. */
  long reservedBytes() {
    return over || file == null || position >= expectedBytes ? 0 : missingBytes();
  }

  private long missingBytes() {
    return Math.max(0, expectedBytes - position) + ROOM_BESIDE_BYTES;
  }

  /** Whether it holds the dataset that the log had, and not another server's. */
  boolean isRenewal() {
    return temporaryName.startsWith(LogFiles.TEMPORARY_PREFIX + RENEWAL);
  }

  String temporaryName() {
    return temporaryName;
  }

  int crc32c() {
    return received != null ? received.crc32c() : (int) crc.getValue();
  }

  /**
   * Adds all remaining bytes.
   *
   * @throws DiskFullException when there is no room: close the draft
   */
  @Override
  public int write(ByteBuffer bytes) throws IOException {
    int n = bytes.remaining();
    ByteBuffer same = bytes.duplicate();
    long at = position;
    requireRoom(log.store(), temporaryName, at, n);
    openFile().write(bytes, at);
    crc.update(same);
    position = at + n;
    return n;
  }

  /** Throws if adding {@code bytes} to a file at {@code position} would fill the volume. */
  static void requireRoom(SegmentStore store, String name, long position, int bytes)
      throws IOException {
    if ((position + bytes) / CHECK_EVERY_BYTES > position / CHECK_EVERY_BYTES
        && store.usableBytes() < bytes + 2 * CHECK_EVERY_BYTES) {
      // Had it taken the last byte, the journal would find none, and writes would be refused.
      throw new DiskFullException(
          "not enough disk space for " + name, new IOException("No space left on device"));
    }
  }

  /**
   * Makes it the base of the log: from now on a restart begins with it. Waits until the journal has
   * begun the segment at its offset.
   */
  public void adopt() throws IOException {
    finish();
    log.adopt(this);
    over = true;
    pin.close();
  }

  /** Forces what was written so far, so that never much of it waits for the disk at once. */
  public void force() throws IOException {
    openFile().sync();
  }

  /** Forces what was written and closes the file. */
  void finish() throws IOException {
    SegmentFile open = openFile();
    open.sync();
    file = null;
    open.close();
    stamp = log.store().stamp(temporaryName);
  }

  /** Of the finished file, before it has the name under which another program could change it. */
  @Nullable FileStamp stamp() {
    return stamp;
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

  /** Gives up the draft when it was not adopted; afterwards does nothing. */
  @Override
  public void close() throws IOException {
    if (over) {
      return;
    }
    over = true;
    pin.close();
    SegmentFile open = file;
    file = null;
    if (open != null) {
      open.close();
    }
    log.store().delete(temporaryName);
  }
}
