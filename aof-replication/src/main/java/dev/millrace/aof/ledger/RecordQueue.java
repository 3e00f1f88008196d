package dev.millrace.aof.ledger;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Stores the encoded records of one {@link LedgerGeneration} in a dedicated directory. Owned by:
 * ledger thread.
 */
public interface RecordQueue extends AutoCloseable {
  /** Adds a record, without an fsync. */
  void append(byte[] record) throws IOException;

  @Override
  void close();

  /**
   * Creates and reads record queues. Chronicle Queue works only on real files, so a simulated
   * {@link java.nio.file.FileSystem} provides its own implementation of this interface.
   */
  interface Format {
    /** Reading does not initialize Chronicle, which would take most of a tool's start. */
    Format CHRONICLE =
        new Format() {
          @Override
          public RecordQueue createQueue(Path directory) throws IOException {
            return ChronicleRecords.create(directory);
          }

          @Override
          public void readQueue(Path directory, Consumer<ByteBuffer> into) throws IOException {
            RecordScan.read(directory.resolve(ChronicleRecords.RECORDS), into);
          }
        };

    /** Returns the queue implementation for the file system that holds the path. */
    static Format of(Path path) {
      return path.getFileSystem() instanceof Format format ? format : CHRONICLE;
    }

    /** Creates a queue in an empty directory. */
    RecordQueue createQueue(Path directory) throws IOException;

    /**
     * Passes every record that can be read to {@code into}, in order.
     *
     * @throws CorruptLedgerException if those records must not be used
     */
    void readQueue(Path directory, Consumer<ByteBuffer> into) throws IOException;
  }
}
