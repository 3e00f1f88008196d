package dev.millrace.aof.base;

import dev.millrace.aof.directory.TemporaryNames;
import dev.millrace.aof.files.DiskStep;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.ScratchFile;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.retention.LogRetention;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A partially received base snapshot from a master. It is kept in a file, so that the transfer can
 * resume after a disconnect.
 *
 * <p>The file name identifies the base, and the file length is the position at which to resume.
 * There is thus no separate metadata file that could get out of sync. The name starts like that of
 * a temporary file, so that older Millrace releases delete it as a leftover.
 *
 * <p>The file is fsynced at regular byte intervals, and writing continues only after each fsync. A
 * restart truncates the file to the last fsynced position, because a power cut may have left holes
 * after it.
 *
 * <p>If the file cannot be written, read or verified, it is deleted, and the next transfer begins
 * at byte 0.
 *
 * <p>Owned by: one thread at a time.
 */
public final class PartialBase implements WritableByteChannel {
  private static final Logger LOG = LoggerFactory.getLogger(PartialBase.class);

  private static final int FSYNCS_PER_BASE = 32;
  private static final long FSYNC_BYTES_MIN = 256 << 10;
  private static final long FSYNC_BYTES_MAX = 64 << 20;
  private static final int READ_BYTES = 256 << 10;

  private enum Lifetime {
    /** The file has a directory entry, so it survives a restart. */
    UNTIL_DELETED,
    UNTIL_CLOSED
  }

  private final SegmentStore store;
  private final BaseIdentity base;
  private final Lifetime lifetime;
  // Null once the file is closed, deleted or handed over to a BaseDraft.
  private @Nullable SegmentFile file;
  private long position;

  // That of the AOF whose directory holds the file, if any.
  private @Nullable LogRetention retention;
  // Differs from the identity in the name once a provisional one has been completed.
  private BaseIdentity whole;
  private @Nullable IOException writeFailure;

  private PartialBase(SegmentStore store, BaseIdentity base, Lifetime lifetime, SegmentFile file) {
    this.store = store;
    this.base = base;
    this.whole = base;
    this.lifetime = lifetime;
    this.file = file;
  }

  /** Creates an empty partial base in the directory of an AOF. */
  public static PartialBase createIn(BaseDrafts drafts, BaseIdentity base) throws IOException {
    PartialBase partial = createIn(drafts.catalog().store(), base);
    partial.retention = drafts.retention();
    return partial;
  }

  /** Creates an empty partial base in a directory, and deletes any other partial base there. */
  public static PartialBase createIn(SegmentStore store, BaseIdentity base) throws IOException {
    for (BaseIdentity other : listed(store)) {
      store.delete(TemporaryNames.ofPartial(other));
    }
    return new PartialBase(
        store, base, Lifetime.UNTIL_DELETED, store.create(TemporaryNames.ofPartial(base)));
  }

  /**
   * Creates a partial base in an anonymous file, which disappears when it is closed. Returns null
   * if the directory is not writable, or if its free space is less than twice the base's size.
   */
  public static @Nullable PartialBase createAnonymous(Path directory, BaseIdentity base)
      throws IOException {
    SegmentStore store = FileSegmentStore.existing(directory);
    // The estimate of a provisional identity is generous already.
    int margin = base.isProvisional() ? 1 : 2;
    return Files.isWritable(directory)
            && (store.usableBytes() - BaseDraft.METADATA_RESERVE_BYTES) / margin >= base.bytes()
        ? new PartialBase(store, base, Lifetime.UNTIL_CLOSED, ScratchFile.openOnDisk(directory))
        : null;
  }

  /**
   * Opens the partial base that an earlier process left in the AOF directory; null if there is
   * none.
   */
  public static @Nullable PartialBase findIn(BaseDrafts drafts) throws IOException {
    PartialBase partial = findIn(drafts.catalog().store());
    if (partial != null) {
      partial.retention = drafts.retention();
    }
    return partial;
  }

  /**
   * Opens the partial base left in a directory; null if there is none. If a power cut has left
   * several, keeps only the newest.
   */
  public static @Nullable PartialBase findIn(SegmentStore store) throws IOException {
    List<BaseIdentity> found = listed(store);
    if (found.isEmpty()) {
      return null;
    }
    BaseIdentity base = found.getLast();
    for (BaseIdentity older : found.subList(0, found.size() - 1)) {
      store.delete(TemporaryNames.ofPartial(older));
    }
    PartialBase partial =
        new PartialBase(
            store, base, Lifetime.UNTIL_DELETED, store.open(TemporaryNames.ofPartial(base)));
    partial.orDiscard(partial::truncateToLastFsync);
    return partial;
  }

  private void truncateToLastFsync() throws IOException {
    long bytes = Math.min(openFile().size(), base.isProvisional() ? Long.MAX_VALUE : base.bytes());
    // The file was fsynced at every multiple of fsyncBytes(), so round the length down to such a
    // multiple. If the length is an exact multiple, its fsync may not have finished, so go back to
    // the previous multiple.
    position = Math.max(0, bytes - 1) / fsyncBytes() * fsyncBytes();
    openFile().truncate(position);
  }

  private static List<BaseIdentity> listed(SegmentStore store) throws IOException {
    return store.list().stream()
        .flatMap(name -> Stream.ofNullable(TemporaryNames.parsePartial(name)))
        .sorted(
            Comparator.comparingLong(BaseIdentity::offset).thenComparing(TemporaryNames::ofPartial))
        .toList();
  }

  private long fsyncBytes() {
    return Math.clamp(base.bytes() / FSYNCS_PER_BASE, FSYNC_BYTES_MIN, FSYNC_BYTES_MAX);
  }

  /** Returns the base's identity and the number of bytes received so far. */
  public BasePart part() {
    return new BasePart(base, position);
  }

  /** Appends all remaining bytes. */
  @Override
  public int write(ByteBuffer bytes) throws IOException {
    int count = bytes.remaining();
    try {
      BaseDraft.requireSpace(store, retention, "the master's base", position, count);
      while (bytes.hasRemaining()) {
        appendUpToFsync(bytes);
      }
    } catch (IOException e) {
      writeFailure = e;
      discard();
      throw e;
    }
    return count;
  }

  /**
   * Returns the write error that caused the file to be discarded, or null if no write has failed.
   */
  public @Nullable IOException writeFailure() {
    return writeFailure;
  }

  private void appendUpToFsync(ByteBuffer bytes) throws IOException {
    int count = (int) Math.min(bytes.remaining(), fsyncBytes() - position % fsyncBytes());
    openFile().write(bytes.slice(bytes.position(), count), position);
    bytes.position(bytes.position() + count);
    position += count;
    if (lifetime == Lifetime.UNTIL_CLOSED) {
      return;
    }
    openFile().writeBehind(position - count, position);
    if (position % fsyncBytes() == 0) {
      openFile().sync();
      if (position == fsyncBytes()) {
        store.syncDirectory();
      }
    }
  }

  /** Sets the length and checksum that the file must have, which a provisional identity lacks. */
  public void expect(BaseIdentity complete) {
    whole = complete;
  }

  /** Throws if another program has deleted the file or changed its length. */
  public void requireInPlace() throws IOException {
    orDiscard(() -> {
      boolean isMissing =
          lifetime == Lifetime.UNTIL_DELETED && !store.exists(TemporaryNames.ofPartial(base));
      if (isMissing || openFile().size() != position) {
        throw new IOException(
            TemporaryNames.ofPartial(base) + " was deleted or changed by another program");
      }
    });
  }

  /**
   * Reads the file back, and throws unless its length and checksum match the complete base.
   *
   * @param proceed called between reads; may throw to cancel the verification, in which case the
   *     file is kept
   */
  public void verify(DiskStep proceed) throws IOException {
    CRC32C crc = new CRC32C();
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    Reader reader = new Reader();
    while (reader.read(buffer.clear()) >= 0) {
      crc.update(buffer.flip());
      proceed.run();
    }
    orDiscard(() -> whole.require(reader.at, crc));
  }

  /**
   * Returns a channel that reads the file from the start. Closing the channel leaves the file open.
   */
  public ReadableByteChannel content() {
    return new Reader();
  }

  /** Turns the verified file into a {@link BaseDraft}. The file must be in this AOF's directory. */
  public BaseDraft toRestartBase(BaseDrafts drafts) throws IOException {
    requireComplete();
    BaseDraft draft = new BaseDraft(drafts, whole, openFile());
    file = null;
    return draft;
  }

  /** Fsyncs the verified file and renames it; the caller fsyncs the directory. */
  public void moveTo(Path target) throws IOException {
    requireComplete();
    orDiscard(() -> {
      openFile().sync();
      Files.move(
          store.path(TemporaryNames.ofPartial(base)), target, StandardCopyOption.ATOMIC_MOVE);
    });
    close();
  }

  private void requireComplete() throws IOException {
    Check.that(
        !whole.isProvisional() && position == whole.bytes(),
        "a partial base: found %d, expected %d",
        position,
        whole.bytes());
    requireInPlace();
  }

  private void orDiscard(DiskStep step) throws IOException {
    try {
      step.run();
    } catch (IOException e) {
      discard();
      throw e;
    }
  }

  /** Deletes the file, unless it was already closed or handed over. A failure is only logged. */
  public void discard() {
    try (SegmentFile open = file) {
      file = null;
      if (open != null && lifetime == Lifetime.UNTIL_DELETED) {
        store.delete(TemporaryNames.ofPartial(base));
      }
    } catch (IOException e) {
      LOG.warn(
          "Cannot delete {}: {}",
          store.directory().resolve(TemporaryNames.ofPartial(base)),
          FileErrors.of(e));
    }
  }

  private SegmentFile openFile() throws IOException {
    SegmentFile open = file;
    if (open == null) {
      throw new IOException("the partial base at offset " + base.offset() + " is closed");
    }
    return open;
  }

  @Override
  public boolean isOpen() {
    return file != null;
  }

  /** Closes the file without deleting it, so that the transfer can resume after a restart. */
  @Override
  public void close() throws IOException {
    try (SegmentFile _ = file) {
      file = null;
    }
  }

  private final class Reader implements ReadableByteChannel {
    private long at;

    @Override
    public int read(ByteBuffer into) throws IOException {
      try {
        int count = openFile().read(into, at);
        at += Math.max(0, count);
        return count;
      } catch (IOException e) {
        discard();
        throw e;
      }
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {
      // Nothing to close: the enclosing PartialBase owns the file.
    }
  }
}
