package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.KeyHashing;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;

/**
 * The first stage of loading an RDB. Each call reads one chunk, updates the checksum, decompresses
 * the strings and hashes the keys. This class starts no thread and does not access the keyspace.
 *
 * <p>Owned by: the thread that calls {@link #fill}.
 */
final class RdbChunkSource implements WorkAhead.Producer<RdbChunk>, AutoCloseable {
  private final ReadableByteChannel source;
  private final boolean checksum;
  private final RdbScanner scanner;
  private long crc = Crc64.EMPTY;

  /**
   * @param source a blocking channel; not closed here
   * @param checksum whether to compute the checksum (setting {@code rdbchecksum})
   */
  RdbChunkSource(ReadableByteChannel source, boolean checksum, KeyHashing hashing) {
    this.source = source;
    this.checksum = checksum;
    this.scanner = new RdbScanner(hashing);
  }

  @Override
  public boolean fill(RdbChunk chunk) throws IOException {
    int read = source.read(chunk.space());
    if (read < 0) {
      return false;
    }
    if (read == 0) {
      throw new IOException("the source of an RDB stream must be a blocking one");
    }
    chunk.bytes = read;
    chunk.crcBefore = crc;
    if (checksum) {
      crc = Crc64.update(crc, chunk.address(), read);
    }
    scanner.scan(chunk);
    return true;
  }

  @Override
  public void close() {
    scanner.close();
  }
}
