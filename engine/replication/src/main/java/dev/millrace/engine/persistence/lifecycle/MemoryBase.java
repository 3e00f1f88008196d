package dev.millrace.engine.persistence.lifecycle;

import dev.millrace.aof.files.MemoryFile;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/**
 * A snapshot for full syncs that is written to memory, because the disk has no space for it. It is
 * not part of the AOF, and is abandoned before it can exhaust the server's memory.
 *
 * <p>Threads: written by the snapshot thread; afterwards any.
 */
public final class MemoryBase implements SnapshotStore, AutoCloseable {
  private static final long CHECK_EVERY_BYTES = 16L << 20;

  /** Memory that must stay free for the dataset and the rest of the machine. */
  private static final long RESERVE_BYTES = 128L << 20;

  private final MemoryFile file = new MemoryFile();
  private final LongSupplier availableBytes;

  /**
   * Creates an empty snapshot.
   *
   * @param availableBytes the system's available memory
   */
  public MemoryBase(LongSupplier availableBytes) {
    this.availableBytes = availableBytes;
  }

  @Override
  public Target create(Path path) throws IOException {
    SegmentFile open = file.create();
    return new Target() {
      private long position;
      private long nextCheck;
      private boolean isOpen = true;

      @Override
      public int write(ByteBuffer bytes) throws IOException {
        int count = bytes.remaining();
        if (position + count > nextCheck) {
          nextCheck = position + count + CHECK_EVERY_BYTES;
          if (availableBytes.getAsLong() < RESERVE_BYTES + count) {
            throw new IOException("not enough memory after " + position + " bytes");
          }
        }
        open.write(bytes, position);
        position += count;
        return count;
      }

      @Override
      public void force() {
        // Nothing to fsync in memory.
      }

      @Override
      public boolean isOpen() {
        return isOpen;
      }

      @Override
      public void close() throws IOException {
        isOpen = false;
        open.close();
      }
    };
  }

  @Override
  public void delete(Path path) throws IOException {
    close();
  }

  /** Opens the finished snapshot for sending. */
  public SegmentFile open() throws IOException {
    return file.open();
  }

  /** Frees the memory. This is slow, so do not call it on the executor. */
  @Override
  public void close() throws IOException {
    file.close();
  }
}
