package dev.millrace.aof.read;

import java.io.IOException;

/** A file of the AOF that another server fetches. It is readable once it is verified (law L8). */
public interface FileExport extends AutoCloseable {
  /** Verifies a part. Returns the number of bytes read, or 0 once {@link #crc32c} is known. */
  long verifyStep() throws IOException;

  /** As {@link #verifyStep}, for the file that is probably asked for next. */
  long verifyNextStep() throws IOException;

  /** The checksum of the plain bytes. */
  int crc32c();

  /** The bytes to send, once they are verified. */
  SegmentPiece content();

  /** Throws if retention needs the space. */
  void requireHeld() throws IOException;

  /** Call once. */
  @Override
  void close() throws IOException;
}
