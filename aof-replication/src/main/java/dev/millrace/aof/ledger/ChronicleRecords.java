package dev.millrace.aof.ledger;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import net.openhft.chronicle.bytes.BytesOut;
import net.openhft.chronicle.core.OS;
import net.openhft.chronicle.core.shutdown.PriorityHook;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.RollCycles;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the records of one {@link LedgerGeneration} in a Chronicle Queue. Owned by: ledger thread.
 */
final class ChronicleRecords implements RecordQueue {
  private static final Logger LOG = LoggerFactory.getLogger(ChronicleRecords.class);

  // Chronicle maps and extends its file in blocks of this size.
  private static final long BLOCK_BYTES = 1L << 20;

  // The names and initial sizes of Chronicle's two files.
  private static final String METADATA = "metadata.cq4t";
  private static final int METADATA_BYTES = 128 << 10;
  static final String RECORDS = "19700101F.cq4";
  private static final int RECORDS_BYTES = (int) (BLOCK_BYTES + BLOCK_BYTES / 4);

  // How long Chronicle waits for another process to finish writing a file header. The wait is
  // short, because the ledger has no other writer: an unfinished header means that the file is
  // corrupt.
  private static final long HEADER_TIMEOUT_MILLIS = 250;

  static {
    // Disable Chronicle's disk monitor, a background thread that only writes log messages.
    System.setProperty("chronicle.disk.monitor.disable", "true");
    System.setProperty("chronicle.analytics.disable", "true");
    System.setProperty("chronicle.announcer.disable", "true");
    createNoScratchDirectories();
    registerShutdownHook();
  }

  private final Path directory;
  private final ChronicleQueue queue;
  private final ExcerptAppender appender;

  private boolean hasRecords;

  private ChronicleRecords(Path directory, ChronicleQueue queue) {
    this.directory = directory;
    this.queue = queue;
    this.appender = queue.createAppender();
  }

  /**
   * As it initializes, Chronicle creates directories that the ledger never uses: {@code target} in
   * the temporary directory, and {@code ./tmp} if that is read-only. Given a build directory, it
   * tries only there, and ignores a failure.
   */
  private static void createNoScratchDirectories() {
    String property = "project.build.directory";
    String ofApplication = System.setProperty(property, "/dev/null");
    try {
      String _ = OS.getTarget();
    } finally {
      if (ofApplication == null) {
        System.clearProperty(property);
      } else {
        System.setProperty(property, ofApplication);
      }
    }
  }

  /**
   * Makes Chronicle register its JVM shutdown hook early. If the JVM is already shutting down, the
   * first attempt to register throws. Here that exception can safely be ignored.
   *
   * <p>While the ledger is being opened, it would cause the last records to be lost.
   */
  private static void registerShutdownHook() {
    try {
      PriorityHook.add(0, () -> {});
    } catch (IllegalStateException shuttingDown) {
      LOG.debug("cannot open the ledger while the process is shutting down");
    }
  }

  static ChronicleRecords create(Path directory) throws IOException {

    allocate(directory, METADATA, METADATA_BYTES);
    try {
      return new ChronicleRecords(directory, builder(directory).build());
    } catch (RuntimeException | Error e) {
      throw failure("cannot create", directory, e);
    }
  }

  /**
   * Preallocates a file that Chronicle would otherwise map sparsely. A full disk then causes an
   * exception here, instead of a SIGBUS on a mapped page that kills the JVM.
   */
  private static void allocate(Path directory, String name, int bytes) throws IOException {
    ByteBuffer zeros = ByteBuffer.allocate(16 << 10);
    try (SegmentFile file = FileSegmentStore.existing(directory).create(name)) {
      for (int at = 0; at < bytes; at += zeros.capacity()) {
        file.write(zeros.clear(), at);
      }
    }
  }

  private static SingleChronicleQueueBuilder builder(Path directory) {
    // Freeze Chronicle's clock so that it never rolls to a new file. The ledger itself starts a new
    // queue when one grows large.
    return SingleChronicleQueueBuilder.single(directory.toFile())
        .rollCycle(RollCycles.FAST_DAILY)
        .timeProvider(() -> 0L)
        .timeoutMS(HEADER_TIMEOUT_MILLIS)
        .blockSize(BLOCK_BYTES);
  }

  @Override
  public void append(byte[] encoded) throws IOException {
    if (!hasRecords) {
      allocate(directory, RECORDS, RECORDS_BYTES);
      hasRecords = true;
    }
    Path records = directory.resolve(RECORDS);
    // On a hung volume, wait in a system call. A thread that waits in the fault of a mapped page
    // reaches no safepoint, so the next garbage collection would stop all other threads.
    Files.setLastModifiedTime(records, Files.getLastModifiedTime(records));
    try {
      appender.writeBytes((BytesOut<?> to) -> to.write(encoded));
    } catch (RuntimeException | Error e) {
      // Catch Error too, because the JVM throws InternalError if a mapped page is written on a full
      // disk.
      throw failure("cannot write", directory, e);
    }
  }

  private static IOException failure(String what, Path directory, Throwable cause) {
    if (cause instanceof OutOfMemoryError fatal) {
      throw fatal;
    }
    return new IOException(what + " the ledger in " + directory + ": " + cause, cause);
  }

  @Override
  public void close() {
    appender.close();
    queue.close();
  }
}
