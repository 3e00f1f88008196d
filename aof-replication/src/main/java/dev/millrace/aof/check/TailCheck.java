package dev.millrace.aof.check;

import dev.millrace.aof.directory.LogFiles;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.integrity.Checksums;
import dev.millrace.aof.integrity.CommandChecksum;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The result of checking the end of a segment for corruption after a power cut. The ledger has no
 * checksum for these last bytes. The check therefore uses the checksum that precedes each long
 * command in the stream ({@link CommandChecksum}).
 *
 * @param torn the offset of the first command that fails its checksum; the check stops there
 * @param doubtful the offsets of commands that may be corrupt: they have no checksum, and contain
 *     zeros that look like a lost disk sector. Recovery must keep these commands, because the zeros
 *     may be real, fsynced data
 */
public record TailCheck(OptionalLong torn, List<Long> doubtful) {

  /**
   * A disk sector that ends in 64 zeros may have lost data in a power cut. The whole sector need
   * not be zero: another program that wrote this AOF may have filled the sector in two writes, and
   * the first write may have survived.
   */
  private static final MemorySegment ZEROED_SECTOR_END = MemorySegment.ofArray(new byte[64]);

  /**
   * Checks all complete commands that start at or after {@code from}.
   *
   * @param content the bytes of the segment {@code name}
   * @param from the offset of a command
   */
  public static TailCheck of(
      SegmentStore store, SegmentName name, MemorySegment content, long from, StreamScanner scanner)
      throws IOException {
    long start = name.startOffset();
    List<Long> doubtful = new ArrayList<>();
    long at = from - start;
    OptionalInt checksum = CommandChecksum.checksumIn(before(store, name, content, at));
    for (long end = scanner.commandEnd(content, at);
        end >= 0;
        at = end, end = scanner.commandEnd(content, at)) {
      if (end - at <= CommandChecksum.SECTOR_BYTES) {
        checksum = CommandChecksum.checksumIn(content.asSlice(at, end - at));
        continue;
      }
      if (checksum.isPresent() && checksum.getAsInt() != Checksums.crc32c(content, at, end)) {
        return new TailCheck(OptionalLong.of(start + at), doubtful);
      }
      if (checksum.isEmpty() && hasZeroedSector(content, at, end)) {
        doubtful.add(start + at);
      }
      checksum = OptionalInt.empty();
    }
    return new TailCheck(OptionalLong.empty(), doubtful);
  }

  /**
   * Returns the bytes just before a command. If the command has a checksum ({@link
   * CommandChecksum}), these bytes contain it. On a replica, they may be in the previous segment.
   */
  private static MemorySegment before(
      SegmentStore store, SegmentName name, MemorySegment content, long at) throws IOException {
    if (at > 0) {
      long from = Math.max(0, at - CommandChecksum.BYTES);
      return content.asSlice(from, at - from);
    }
    ByteBuffer bytes = ByteBuffer.allocate(CommandChecksum.BYTES);
    for (SegmentName earlier : LogFiles.list(store).segments().reversed()) {
      long size = name.startOffset() - earlier.startOffset();
      if (size > 0) {
        try (SegmentFile file = store.openToRead(earlier.fileName())) {
          boolean _ = file.readFully(bytes, Math.max(0, size - CommandChecksum.BYTES));
        } catch (NoSuchFileException deleted) {
          // A tool reads beside a running server. The command then counts as one without a
          // checksum.
        }
        break;
      }
    }
    return MemorySegment.ofBuffer(bytes.flip());
  }

  private static boolean hasZeroedSector(MemorySegment content, long from, long to) {
    long length = ZEROED_SECTOR_END.byteSize();
    for (long end =
            Math.ceilDiv(from + length, CommandChecksum.SECTOR_BYTES)
                * CommandChecksum.SECTOR_BYTES;
        end <= to;
        end += CommandChecksum.SECTOR_BYTES) {
      if (content.asSlice(end - length, length).mismatch(ZEROED_SECTOR_END) < 0) {
        return true;
      }
    }
    return false;
  }
}
