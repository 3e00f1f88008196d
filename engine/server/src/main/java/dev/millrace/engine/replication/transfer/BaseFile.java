package dev.millrace.engine.replication.transfer;

import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.retention.Pin;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A base that a full sync sends. Its receiver closes it, whether it was sent or not.
 *
 * @param offset replication offset of the dataset in it; the stream follows from there
 * @param bytes its length
 * @param crc32c null if it could not be sent again, as a snapshot in memory cannot
 * @param start what the replica is told in {@code +BASE}; null if it is sent all of it without that
 * @param pin keeps the AOF from that offset on until the transfer has a pin of its own (L4)
 */
public record BaseFile(
    long offset,
    long bytes,
    @Nullable Integer crc32c,
    @Nullable BasePart start,
    Pin pin,
    Content content) {
  /** Where the bytes are. */
  @FunctionalInterface
  public interface Content {
    /** Does I/O. */
    SegmentFile open() throws IOException;

    /** The same for a replica that was told this checksum. */
    default SegmentFile openAnnounced(int crc32c) throws IOException {
      return open();
    }

    /** This full sync will not open it any more. Any thread; may be repeated. */
    default void release() {}
  }

  /** One of the AOF's own bases. */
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
  }

  /** Does I/O. */
  SegmentFile open() throws IOException {
    return start == null ? content.open() : content.openAnnounced(start.base().crc32c());
  }

  /** Null if it cannot be resumed. */
  public @Nullable BaseIdentity identityUnder(ReplicationId id) {
    return crc32c == null ? null : new BaseIdentity(id, offset, bytes, crc32c);
  }

  /** The same base as it is announced to a replica that holds this part of it. */
  public BaseFile after(BasePart part) {
    return new BaseFile(offset, bytes, crc32c, part, pin, content);
  }

  /** The first byte of the file that is sent. */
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
