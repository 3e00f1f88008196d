package dev.millrace.aof.core;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.FileStamp;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.resync.BaseIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A base snapshot (RDB file) of an open AOF, with the file's checksum. Thread-safe. */
public final class Base extends CheckedFile {
  private static final Logger LOG = LoggerFactory.getLogger(Base.class);

  private final BaseInfo info;
  private volatile Content content;
  private volatile @Nullable Integer headCrc32c;

  /**
   * Describes an existing base file.
   *
   * @param crc32c the file's checksum, or null if none was recorded
   */
  public Base(BaseInfo info, @Nullable Integer crc32c) {
    this.info = info;
    this.content = new Content(info.bytes(), crc32c, true);
  }

  /** Creates a base that needs no verification: it was just written, or loading will verify it. */
  public static Base trusted(
      BaseInfo info, @Nullable Integer crc32c, @Nullable FileStamp stamp, long nowMillis) {
    Base base = new Base(info, crc32c);
    base.stamp(stamp);
    // If the checksum is unknown, leave the base marked as unverified. The background scrubber then
    // reads the file soon and computes the checksum.
    if (crc32c != null) {
      base.verified(nowMillis);
    }
    return base;
  }

  public BaseInfo info() {
    return info;
  }

  /**
   * The checksum of a provisional {@link BaseIdentity}; null unless {@link #readHead} has
   * succeeded.
   */
  public @Nullable Integer headCrc32c() {
    return headCrc32c;
  }

  /** Reads the head of the file once, so that the executor can recognize the base without I/O. */
  void readHead(SegmentStore store) {
    if (headCrc32c != null || info.bytes() < BaseIdentity.HEAD_BYTES) {
      return;
    }
    ByteBuffer head = ByteBuffer.allocate(BaseIdentity.HEAD_BYTES);
    try (SegmentFile file = open(store)) {
      if (file.readFully(head, 0)) {
        CRC32C crc = new CRC32C();
        crc.update(head.flip());
        headCrc32c = (int) crc.getValue();
      }
    } catch (IOException e) {
      LOG.warn(
          "Cannot read {}, so a replica that has a part of it may need a new full sync: {}",
          fileName(),
          FileErrors.of(e));
    }
  }

  @Override
  public String fileName() {
    return new BaseName(info.offset()).fileName();
  }

  @Override
  public long start() {
    return info.offset();
  }

  @Override
  public Content content() {
    return content;
  }

  @Override
  public void recordChecksum(int crc32c) {
    content = new Content(info.bytes(), crc32c, true);
  }
}
