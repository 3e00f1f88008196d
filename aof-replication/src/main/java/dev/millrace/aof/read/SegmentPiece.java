package dev.millrace.aof.read;

import dev.millrace.aof.directory.CompressedSegment;
import dev.millrace.aof.files.SegmentFile;

/**
 * A range of replication stream bytes within one segment file.
 *
 * @param file stays open until the {@link SegmentSource} moves to the next segment or is closed
 * @param filePosition position of the first byte in the file
 * @param bytes the length, at least 1
 * @param offset replication offset of the first byte
 */
public record SegmentPiece(SegmentFile file, long filePosition, long bytes, long offset) {
  /**
   * Whether the bytes come from a compressed file. They must then be read through the decoder, and
   * cannot be sent by {@code sendfile}.
   */
  public boolean isDecoded() {
    return file instanceof CompressedSegment;
  }
}
