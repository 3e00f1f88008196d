package dev.millrace.aof.append;

import dev.millrace.aof.integrity.CommandChecksum;
import dev.millrace.backlog.BacklogReader;
import dev.millrace.backlog.Check;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Copies the backlog to a {@link LogWriter}. Every write ends either after a complete command or
 * transaction, or at the end of a disk sector.
 *
 * <p>This rule lets recovery detect a write that a power cut has lost. Lost bytes read as zeros,
 * and zeros inside a value are still valid RESP. If writes could end anywhere, the zeros could fit
 * inside even a short value. Every command would then need a checksum ({@link CommandChecksum}),
 * not only the long ones.
 *
 * <p>Owned by: journal thread.
 */
final class SectorFeed {

  private static final int WRITE_BYTES_MAX = 8 << 20;

  private final BacklogReader reader;
  private final LogWriter writer;

  /** Buffer for assembling a disk sector whose bytes span two backlog blocks. */
  private final ByteBuffer joined =
      ByteBuffer.allocateDirect(CommandChecksum.SECTOR_BYTES).limit(0);

  SectorFeed(BacklogReader reader, LogWriter writer) {
    this.reader = reader;
    this.writer = writer;
  }

  /**
   * Writes the next chunk of the stream. The call may be retried after an exception.
   *
   * @param end the offset at which writing must stop; a command or transaction boundary
   */
  void writeNext(long end) throws IOException {
    if (joined.limit() == 0) {
      ByteBuffer bytes = peek(WRITE_BYTES_MAX, end);
      int count = bytes.remaining();
      if (writer.written() + count < end) {
        count -= (int) ((writer.position() + count) % CommandChecksum.SECTOR_BYTES);
      }
      if (count > 0) {
        writer.write(bytes.limit(bytes.position() + count));
        reader.advance(count);
        return;
      }
      join(end);
    }
    writer.write(joined.position(0));
    joined.limit(0);
  }

  private void join(long end) {
    long restOfSector =
        CommandChecksum.SECTOR_BYTES - writer.position() % CommandChecksum.SECTOR_BYTES;
    joined.limit((int) Math.min(restOfSector, end - writer.written()));
    while (joined.hasRemaining()) {
      ByteBuffer bytes = peek(joined.remaining(), end);
      int count = bytes.remaining();
      joined.put(bytes);
      reader.advance(count);
    }
  }

  private ByteBuffer peek(int bytesMax, long end) {
    return Check.present(reader.peek(bytesMax, end), "the backlog lost bytes the journal holds");
  }
}
