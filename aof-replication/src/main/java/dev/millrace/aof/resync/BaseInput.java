package dev.millrace.aof.resync;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * Reads a base snapshot from the master and checks it against the master's {@code +BASE}
 * announcement, or its {@link BaseTrailer}. Reading throws unless exactly the announced number of
 * bytes arrives. A transfer from byte 0 must also match the announced checksum. For a resumed
 * transfer, the caller verifies the checksum.
 *
 * <p>Owned by: one thread at a time.
 */
public final class BaseInput implements ReadableByteChannel {
  private final ReadableByteChannel source;
  private final BasePart start;
  private final BaseTrailer trailer;
  private final LongConsumer progress;
  private final CRC32C crc = new CRC32C();
  private long position;

  /**
   * Wraps the source without reading from it.
   *
   * @param source supplies uncompressed bytes; this class never closes it
   * @param progress called with the position in the base after each read
   */
  public BaseInput(ReadableByteChannel source, BasePart start, LongConsumer progress) {
    this(source, start, new BaseTrailer(start.base()), progress);
  }

  /** Wraps a source that fills in {@code trailer} before it reports its end. */
  public BaseInput(
      ReadableByteChannel source, BasePart start, BaseTrailer trailer, LongConsumer progress) {
    this.trailer = trailer;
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
    BaseIdentity base = count < 0 ? trailer.whole() : start.base();
    long bytes = base.isProvisional() ? Long.MAX_VALUE : base.bytes();
    if (position > bytes || (count < 0 && position < bytes)) {
      throw new BaseMismatchException(
          "the master sent %d bytes of a base that it announced with %d"
              .formatted(position, bytes));
    }
    if (!start.isResumed()) {
      crc.update(into.slice(first, into.position() - first));
      if (count < 0) {
        base.require(position, crc);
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
    // Leave the connection open, because the replication stream follows the snapshot.
  }
}
