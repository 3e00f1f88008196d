package dev.millrace.aof.transfer;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A base snapshot to send in a full sync. Its owner must close it, whether or not it was sent.
 *
 * @param offset the snapshot's replication offset
 * @param bytes the file's length; of a growing base, its length so far
 * @param crc32c the file's checksum; null if the transfer cannot be resumed, as for an in-memory
 *     snapshot, or if the base is growing
 * @param start the file position to send from, which a {@code +BASE} line announces to the replica.
 *     If null, the whole file is sent, with no {@code +BASE} line.
 * @param pin keeps the AOF after the snapshot from being deleted, until the transfer opens the AOF
 *     (law L4)
 */
public record BaseFile(
    long offset,
    long bytes,
    @Nullable Integer crc32c,
    @Nullable BasePart start,
    Pin pin,
    Content content) {
  /** Provides the snapshot's bytes, from disk or from memory. */
  @FunctionalInterface
  public interface Content {
    /** Opens the snapshot for reading. Does I/O. */
    SegmentFile open() throws IOException;

    /** Opens a snapshot whose checksum has already been announced to the replica. */
    default SegmentFile openAnnounced(int crc32c) throws IOException {
      return open();
    }

    /**
     * Verifies a part of the snapshot. Returns the number of bytes read, or 0 once opening it has
     * nothing left to verify.
     */
    default long verifyStep() throws IOException {
      return 0;
    }

    /** Called when this full sync no longer needs the snapshot. Idempotent; any thread. */
    default void release() {}
  }

  /** Wraps a base snapshot that is part of the AOF. */
  public static BaseFile of(SegmentedLog log, BaseInfo base, Pin pin) {
    Integer crc32c = log.isInMemory() ? null : log.checks().checksumOf(base);
    return new BaseFile(base.offset(), base.bytes(), crc32c, null, pin, new InLog(log, base));
  }

  private record InLog(SegmentedLog log, BaseInfo base) implements Content {
    @Override
    public SegmentFile open() throws IOException {
      return log.openBase(base);
    }

    @Override
    public SegmentFile openAnnounced(int crc32c) throws IOException {
      return log.checks().openAnnounced(base, crc32c);
    }

    @Override
    public long verifyStep() throws IOException {
      return log.checks().verifyStep(base);
    }
  }

  /** Wraps a base that is still being written. */
  public static BaseFile of(GrowingBase base, Pin pin) {
    return new BaseFile(base.offset(), base.bytes(), null, null, pin, new Growing(base));
  }

  private record Growing(GrowingBase base) implements Content {
    @Override
    public SegmentFile open() throws IOException {
      return base.openAdopted();
    }

    @Override
    public long verifyStep() throws IOException {
      return base.verifyAdoptedStep();
    }
  }

  /** The base if it was still being written when this object was created; otherwise null. */
  public @Nullable GrowingBase growing() {
    return content instanceof Growing(GrowingBase base) ? base : null;
  }

  /** Opens the complete snapshot for reading. Does I/O. */
  SegmentFile open() throws IOException {
    return start == null || crc32c == null ? content.open() : content.openAnnounced(crc32c);
  }

  /** Whether the replica is not told the length in advance, even on an uncompressed link. */
  public boolean isOpenEnded() {
    return growing() != null || hasTrailer();
  }

  boolean hasTrailer() {
    return start != null && start.base().isProvisional();
  }

  /** Encodes the length and checksum of the complete snapshot. */
  byte[] trailer() {
    GrowingBase grown = growing();
    return grown == null
        ? BaseTrailer.encode(bytes, Objects.requireNonNull(crc32c))
        : BaseTrailer.encode(grown.bytes(), grown.crc32c());
  }

  /**
   * Returns the identity that a replica presents to resume this snapshot; null if the transfer
   * cannot be resumed.
   */
  public @Nullable BaseIdentity identityUnder(ReplicationId id) {
    if (content instanceof Growing(GrowingBase base)) {
      return base.identityUnder(id);
    }
    return crc32c == null ? null : new BaseIdentity(id, offset, bytes, crc32c);
  }

  /**
   * Whether this is the complete base of which a replica got a part under a provisional identity.
   */
  public boolean completes(BasePart part) {
    return part.base().isProvisional()
        && part.position() <= bytes
        && content instanceof InLog(SegmentedLog log, BaseInfo base)
        && Objects.equals(log.checks().headChecksumOf(base), part.base().crc32c());
  }

  /** Returns a copy that resumes after the part that the replica already has. */
  public BaseFile after(BasePart part) {
    return new BaseFile(offset, bytes, crc32c, part, pin, content);
  }

  /** The file position at which sending starts. */
  long position() {
    return start == null ? 0 : start.position();
  }

  public long bytesToSend() {
    return bytes - position();
  }

  public void close() {
    pin.close();
    content.release();
  }
}
