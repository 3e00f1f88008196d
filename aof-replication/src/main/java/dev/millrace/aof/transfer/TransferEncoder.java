package dev.millrace.aof.transfer;

import dev.millrace.aof.directory.StoredFrames;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.read.SegmentPiece;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.aof.zstd.FrameEncoder;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;

/**
 * Compresses the RDB and uncompressed AOF segments while they are sent to a replica. Each call
 * queues its output from one buffer, so the socket must be flushed before the next.
 *
 * <p>Owned by: the thread that has the transfer's turn.
 */
final class TransferEncoder implements AutoCloseable {
  private static final int PLAIN_BYTES = FrameEncoder.PLAIN_BYTES_MAX;

  private final TransferSocket socket;
  private final LinkCompression link;
  private final FrameEncoder encoder = new FrameEncoder();
  private final Arena memory = Arena.ofShared();
  private final ByteBuffer plain = memory.allocate(PLAIN_BYTES).asByteBuffer();
  private final ByteBuffer encoded = memory.allocate(FrameEncoder.ENCODED_BYTES_MAX).asByteBuffer();

  TransferEncoder(TransferSocket socket, LinkCompression link) throws IOException {
    this.socket = socket;
    this.link = link;
  }

  boolean compressesBase() {
    return link.baseFormat() != LinkCompression.BaseFormat.PLAIN;
  }

  /** Counts frames that were sent as they are stored. */
  void countStored(StoredFrames frames) {
    link.countStored(frames.plainBytes(), frames.storedBytes());
  }

  /**
   * Compresses and sends as much of {@code piece} as fits in one frame. Returns the uncompressed
   * size.
   */
  int sendFrame(SegmentPiece piece) throws IOException {
    int count = read(piece.file(), piece.filePosition(), piece.bytes());
    encoder.frame(plain, encoded.clear());
    send(count);
    return count;
  }

  /** Begins a segment in the chunks of the {@link SegmentProtocol}. */
  void beginChunks() {
    byte[] header = Envelope.STREAM.bytes();
    socket.queue(SegmentProtocol.chunkLine(header.length));
    socket.queue(header);
  }

  /** As {@link #sendFrame}, in a chunk of the {@link SegmentProtocol}. */
  int sendChunk(SegmentPiece piece) throws IOException {
    int count = read(piece.file(), piece.filePosition(), piece.bytes());
    encoder.frame(plain, encoded.clear());
    socket.queue(SegmentProtocol.chunkLine(encoded.position()));
    send(count);
    return count;
  }

  void beginBase() {
    socket.queue(Envelope.RDB.bytes());
  }

  /**
   * Compresses and sends up to {@code bytes} bytes of the RDB file. Returns the number of bytes
   * consumed.
   */
  int append(SegmentFile file, long position, long bytes) throws IOException {
    int count = read(file, position, bytes);
    appendToBase();
    return count;
  }

  /** Compresses and sends the next bytes of the RDB, which must fit in one frame. */
  void append(ByteBuffer bytes) {
    plain.clear().put(bytes).flip();
    appendToBase();
  }

  private void appendToBase() {
    int count = plain.remaining();
    if (link.baseFormat() == LinkCompression.BaseFormat.ONE_FRAME) {
      encoder.append(plain, encoded.clear());
    } else {
      encoder.frame(plain, encoded.clear());
    }
    send(count);
  }

  /**
   * Sends all that was appended, so that the replica hears from the master while the snapshot
   * stalls.
   */
  void flushBase() {
    if (link.baseFormat() == LinkCompression.BaseFormat.ONE_FRAME) {
      encoder.flush(encoded.clear());
      send(0);
    }
  }

  void endBase() {
    if (link.baseFormat() == LinkCompression.BaseFormat.ONE_FRAME) {
      encoder.finish(encoded.clear());
      send(0);
    }
  }

  private int read(SegmentFile file, long position, long bytesMax) throws IOException {
    if (!file.readFully(plain.clear().limit((int) Math.min(bytesMax, PLAIN_BYTES)), position)) {
      throw new EOFException(
          file.name() + " is shorter than " + (position + plain.limit()) + " bytes");
    }
    return plain.flip().remaining();
  }

  private void send(int plainBytes) {
    socket.queue(encoded.flip());
    link.count(plainBytes, encoded.limit());
  }

  @Override
  public void close() {
    encoder.close();
    memory.close();
  }
}
