package dev.millrace.aof.resync;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * The bytes that follow the announcement of a base. It ends normally only after exactly the
 * announced number, and a transfer from byte 0 only if the checksum matches too. The holder of an
 * earlier part verifies the checksum itself.
 *
 * <p>Owned by: one thread at a time.
 */
public final class BaseInput implements ReadableByteChannel {
  private final ReadableByteChannel source;
  private final BasePart start;
  private final LongConsumer progress;
  private final CRC32C crc = new CRC32C();
  private long position;

  /**
   * Reads nothing yet.
   *
   * @param source gives plain bytes, and is not closed here
   * @param progress called with the position in the base after each read
   */
  public BaseInput(ReadableByteChannel source, BasePart start, LongConsumer progress) {
    this.source = source;
    this.start = start;
    this.progress = progress;
    this.position = start.position();
  }

  @Override
  public int read(ByteBuffer into) throws IOException {
    int first = into.position();
    int count = source.read(into);
    position += Math.max(0, count);
    long bytes = start.base().bytes();
    if (position > bytes || (count < 0 && position < bytes)) {
      throw new BaseMismatchException(
          "the master sent %d bytes of a base that it announced with %d"
              .formatted(position, bytes));
    }
    if (!start.isResumed()) {
      crc.update(into.slice(first, into.position() - first));
      if (count < 0) {
        start.base().require(position, crc);
      }
    }
    progress.accept(position);
    return count;
  }

  @Override
  public boolean isOpen() {
    return source.isOpen();
  }

  @Override
  public void close() {
    // The replication stream follows on the same connection.
  }
}
