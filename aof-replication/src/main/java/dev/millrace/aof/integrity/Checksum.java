package dev.millrace.aof.integrity;

import dev.millrace.aof.files.SegmentFile;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.zip.CRC32C;

/** The CRC-32C of the bytes in {@code [from, to)} of the replication stream, or of a base file. */
public record Checksum(long from, long to, int crc32c) {
  private static final int PIECE_BYTES = 64 << 10;

  /**
   * Computes the checksum of a file range.
   *
   * @param fileStart the offset of the file's first byte
   * @throws EOFException if the file ends before {@code to}
   */
  public static Checksum of(FileChannel file, long fileStart, long from, long to)
      throws IOException {
    CRC32C crc = new CRC32C();
    ByteBuffer piece = ByteBuffer.allocate((int) Math.min(PIECE_BYTES, to - from));
    for (long at = from; at < to; at += piece.limit()) {
      piece.clear().limit((int) Math.min(piece.capacity(), to - at));
      if (file.read(piece, at - fileStart) < 0) {
        throw new EOFException("the file ends at offset " + at + ", before " + to);
      }
      crc.update(piece.flip());
    }
    return new Checksum(from, to, (int) crc.getValue());
  }

  /**
   * Whether this checksum matches its range in a segment file that starts at offset {@code start}.
   */
  public boolean matches(SegmentFile file, long start) throws IOException {
    return Checksums.crc32c(file, from - start, to - from) == crc32c;
  }
}
