package dev.millrace.aof;

import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.MemoryFileStore;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.ledger.ChronicleLedger;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.NoLedger;
import dev.millrace.aof.start.LogStart;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/**
 * Creates an AOF that only serves replicas and is not loaded on restart ({@code appendonly no}).
 * Such an AOF becomes loadable once its first base snapshot is installed.
 */
public final class LogForReplicas {
  private LogForReplicas() {}

  /**
   * Creates the AOF in a directory, deleting leftovers of a previous one.
   *
   * @param directory a dedicated directory; rejected if it contains a recoverable AOF
   * @param offset the current replication offset
   */
  public static SegmentedLog startIn(
      LogOptions options,
      Path directory,
      StreamScanner scanner,
      LongSupplier clockMillis,
      long offset,
      ReplicationHistory history)
      throws IOException {
    SegmentStore store = new FileSegmentStore(directory);
    return start(
        options,
        store,
        ChronicleLedger.in(options.environment(), store),
        scanner,
        clockMillis,
        offset,
        history);
  }

  /**
   * Creates the AOF in memory, for a server without a writable directory. It retains only the data
   * that replicas currently need.
   */
  public static SegmentedLog startInMemory(
      LogOptions options,
      StreamScanner scanner,
      LongSupplier clockMillis,
      long offset,
      ReplicationHistory history)
      throws IOException {
    SegmentStore store = new MemoryFileStore();
    Ledger ledger = new NoLedger();
    return start(options, store, fresh -> ledger, scanner, clockMillis, offset, history);
  }

  static SegmentedLog start(
      LogOptions options,
      SegmentStore store,
      Ledger.Source ledgers,
      StreamScanner scanner,
      LongSupplier clockMillis,
      long offset,
      ReplicationHistory history)
      throws IOException {
    return new SegmentedLog(
        LogStart.forReplicas(options, store, ledgers, clockMillis, offset, history), scanner);
  }
}
