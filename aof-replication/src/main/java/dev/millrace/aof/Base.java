package dev.millrace.aof;

import dev.millrace.aof.files.FileStamp;
import dev.millrace.aof.format.BaseName;
import org.jspecify.annotations.Nullable;

/** A base snapshot (RDB file) of an open AOF, with the file's checksum. Thread-safe. */
final class Base extends CheckedFile {
  private final BaseInfo info;
  private volatile Content content;

  /**
   * Describes an existing base file.
   *
   * @param crc32c the file's checksum, or null if none was recorded
   */
  Base(BaseInfo info, @Nullable Integer crc32c) {
    this.info = info;
    this.content = new Content(info.bytes(), crc32c, true);
  }

  /** Creates a base that needs no verification: it was just written, or loading will verify it. */
  static Base trusted(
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

  BaseInfo info() {
    return info;
  }

  @Override
  String fileName() {
    return new BaseName(info.offset()).fileName();
  }

  @Override
  long start() {
    return info.offset();
  }

  @Override
  Content content() {
    return content;
  }

  @Override
  void recordChecksum(int crc32c) {
    content = new Content(info.bytes(), crc32c, true);
  }
}
