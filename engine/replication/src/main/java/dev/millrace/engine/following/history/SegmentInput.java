package dev.millrace.engine.following.history;

import dev.millrace.aof.fetch.SegmentImport;
import dev.millrace.aof.transfer.SegmentProtocol;
import dev.millrace.aof.zstd.StreamInput;
import dev.millrace.engine.following.connection.MasterConnection;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Reads the bytes of one segment from the master's connection, as the {@link SegmentProtocol} sends
 * them, and at the {@link FetchPace}.
 *
 * <p>Owned by: the thread that fetches.
 */
final class SegmentInput implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 << 10;

  private final MasterConnection connection;
  private final FetchPace pace;
  private final StreamInput input;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int chunkLeft;

  SegmentInput(MasterConnection connection, FetchPace pace, boolean isInChunks) {
    this.connection = connection;
    this.pace = pace;
    this.input = new StreamInput(isInChunks ? this::readChunk : this::read, isInChunks);
  }

  /** As {@link SegmentImport.Source#next}. */
  ByteBuffer next(long bytesMax) throws IOException {
    int count = 0;
    while (count == 0) {
      count = input.read(buffer, 0, (int) Math.min(buffer.length, bytesMax));
    }
    return ByteBuffer.wrap(buffer, 0, count);
  }

  /** Reads the end of the reply, once the segment has arrived. */
  void finish() throws IOException {
    // The decoder need not have read the checksum of its last frame.
    while (chunkLeft > 0) {
      int _ = readChunk(buffer, 0, buffer.length);
    }
    SegmentProtocol.requireEnd(connection.line());
  }

  private int readChunk(byte[] into, int offset, int length) throws IOException {
    if (chunkLeft == 0) {
      chunkLeft = SegmentProtocol.parseChunk(connection.line());
    }
    int count = read(into, offset, Math.min(length, chunkLeft));
    chunkLeft -= count;
    return count;
  }

  private int read(byte[] into, int offset, int length) throws IOException {
    int count = connection.read(into, offset, length);
    pace.received(count);
    return count;
  }

  @Override
  public void close() {
    input.close();
  }
}
