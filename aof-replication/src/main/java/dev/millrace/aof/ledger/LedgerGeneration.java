package dev.millrace.aof.ledger;

import dev.millrace.aof.files.FileSegmentStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * One generation of the ledger: a {@link RecordQueue} that is written by a single process. The
 * queue is never reopened for writing, because a power cut may leave stale bytes past its end, and
 * a later append could expose those bytes.
 *
 * <p>Owned by: ledger thread.
 */
final class LedgerGeneration implements AutoCloseable {
  /**
   * Name of the marker file that exists while earlier records are being copied into a new
   * generation.
   */
  private static final String INCOMPLETE = "incomplete";

  private final Path directory;
  private final RecordQueue queue;
  private final Map<String, Long> sizes = new HashMap<>();
  private int count;

  private LedgerGeneration(Path directory, RecordQueue queue) {
    this.directory = directory;
    this.queue = queue;
  }

  /**
   * Creates an empty record queue in the directory. Readers ignore the queue until {@link
   * #complete} is called.
   */
  static LedgerGeneration create(Path directory) throws IOException {
    Files.createDirectories(directory);
    FileSegmentStore files = FileSegmentStore.existing(directory);
    files.create(INCOMPLETE).close();
    files.syncDirectory();
    return new LedgerGeneration(directory, RecordQueue.Format.of(directory).createQueue(directory));
  }

  /** Passes every readable record to {@code into}, in order. */
  static void read(Path directory, Consumer<LedgerRecord> into) throws IOException {
    if (Files.exists(directory.resolve(INCOMPLETE))) {
      return;
    }
    RecordQueue.Format.of(directory)
        .readQueue(
            directory,
            bytes -> {
              LedgerRecord record = LedgerCodec.decode(bytes);
              if (record != null) {
                into.accept(record);
              }
            });
  }

  void append(LedgerRecord record) throws IOException {
    queue.append(LedgerCodec.encode(record));
    count++;
  }

  /**
   * Throws if this generation's files were deleted or truncated since the last call. Appending must
   * then stop: the records would be lost, and writing to a truncated memory-mapped file can crash
   * the process.
   */
  void requireIntact() throws IOException {
    for (Map.Entry<String, Long> file : sizes.entrySet()) {
      if (Files.size(directory.resolve(file.getKey())) < file.getValue()) {
        throw new IOException(directory.resolve(file.getKey()) + " is truncated");
      }
    }
    for (String name : FileSegmentStore.existing(directory).list()) {
      sizes.put(name, Files.size(directory.resolve(name)));
    }
  }

  /** Returns the number of records appended since {@link #complete} was called. */
  int count() {
    return count;
  }

  /**
   * Makes this generation visible to readers. Call this only after all earlier records have been
   * copied into it. A partial copy could contain an old record but lack the newer record that
   * supersedes it.
   */
  void complete() throws IOException {
    sync();
    Files.delete(directory.resolve(INCOMPLETE));
    FileSegmentStore.syncDirectory(directory);
    count = 0;
  }

  /** Fsyncs the files and the directory. */
  void sync() throws IOException {
    FileSegmentStore files = FileSegmentStore.existing(directory);
    for (String name : files.list()) {
      files.sync(name);
    }
    files.syncDirectory();
  }

  @Override
  public void close() {

    queue.close();
  }
}
