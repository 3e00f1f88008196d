package dev.millrace.engine.simulation.disk;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.ledger.RecordQueue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Replaces Chronicle Queue in simulations, using a single file of length-prefixed records. */
final class FramedQueue implements RecordQueue {
  private static final String NAME = "records";

  private final SegmentFile file;
  private long end;

  FramedQueue(Path directory) throws IOException {
    file = FileSegmentStore.existing(directory).create(NAME);
  }

  /**
   * Reads all records. Like Chronicle Queue, it stops at the first record whose header was lost in
   * a power failure.
   */
  static void read(Path directory, Consumer<ByteBuffer> into) throws IOException {
    Path path = directory.resolve(NAME);
    ByteBuffer all = ByteBuffer.wrap(Files.exists(path) ? Files.readAllBytes(path) : new byte[0]);
    while (all.remaining() >= Integer.BYTES) {
      int length = all.getInt();
      if (length <= 0 || length > all.remaining()) {
        return;
      }
      into.accept(all.slice(all.position(), length));
      all.position(Math.min(all.limit(), aligned(all.position() + length)));
    }
  }

  @Override
  public void append(byte[] record) throws IOException {
    // Pad each record to a multiple of four bytes, so that no length header spans two sectors.
    ByteBuffer frame = ByteBuffer.allocate(aligned(Integer.BYTES + record.length));
    file.write(frame.putInt(record.length).put(record).clear(), end);
    end += frame.capacity();
  }

  private static int aligned(int bytes) {
    return (bytes + Integer.BYTES - 1) & -Integer.BYTES;
  }

  @Override
  public void close() {
    try {
      file.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
