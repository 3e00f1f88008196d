package dev.millrace.aof.ledger;

import dev.millrace.aof.files.WholeFile;
import dev.millrace.aof.integrity.CommandChecksum;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of a Chronicle Queue's file. It finds them by their checksums, and checks that
 * each follows the one before. Chronicle's own reader trusts headers that have no checksum, so one
 * flipped bit would make it skip records in silence, or read beyond the file.
 *
 * <pre>
 *   header (4, aligned, little endian): incomplete (1 bit), metadata (1), length (30) | record
 * </pre>
 */
final class RecordScan {
  private static final int HEADER_BYTES = 4;
  private static final int METADATA = 1 << 30;

  private RecordScan() {}

  /**
   * Passes on the records before the first gap.
   *
   * @throws CorruptLedgerException if a valid record follows a gap that no power failure explains
   */
  static void read(Path file, Consumer<ByteBuffer> into) throws IOException {
    byte[] content = WholeFile.readIfExists(file);
    ByteBuffer headers = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
    int intactEnd = 0;
    int at = 0;
    while (at + HEADER_BYTES < content.length) {
      int header = headers.getInt(at);
      int length = header & (METADATA - 1);
      int end = at + HEADER_BYTES + ((length + HEADER_BYTES - 1) & -HEADER_BYTES);
      ByteBuffer record = length == 0 ? null : validRecord(content, at + HEADER_BYTES, length);
      if (at == intactEnd && header == (record == null ? METADATA | length : length)) {
        intactEnd = end;
        if (record != null) {
          into.accept(record.slice());
        }
      } else if (record != null
          && (isCleanStop(record) || !hasLostSector(content, intactEnd, at))) {
        throw new CorruptLedgerException(file, Math.min(intactEnd, at));
      }
      at = record == null ? at + HEADER_BYTES : end;
    }
  }

  private static @Nullable ByteBuffer validRecord(byte[] content, int from, int length) {
    if (length > Math.min(LedgerCodec.RECORD_BYTES_MAX, content.length - from)) {
      return null;
    }
    ByteBuffer record = ByteBuffer.wrap(content, from, length);
    return LedgerCodec.hasValidChecksum(record) ? record : null;
  }

  /** A clean stop fsyncs all records, so no power failure has torn one before it. */
  private static boolean isCleanStop(ByteBuffer record) {
    return LedgerCodec.decode(record) instanceof LedgerRecord.StoppedCleanly;
  }

  /** A sector whose last write was lost has zeros from its former last record to its end. */
  private static boolean hasLostSector(byte[] content, int from, int to) {
    boolean isZero = true;
    for (int at = from; at < to; at++) {
      isZero &= content[at] == 0;
      if ((at + 1) % CommandChecksum.SECTOR_BYTES == 0) {
        if (isZero) {
          return true;
        }
        isZero = true;
      }
    }
    return false;
  }
}
