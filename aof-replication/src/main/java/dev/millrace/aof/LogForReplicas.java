package dev.millrace.aof;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.MemoryFileStore;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.format.StreamScanner;
import dev.millrace.aof.ledger.ChronicleLedger;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.NoLedger;
import dev.millrace.backlog.ReplicationHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/**
 * Starts a log only for replicas, which no restart recovers from ({@code appendonly no}). It
 * becomes recoverable when the first base is adopted.
 */
public final class LogForReplicas {
  private LogForReplicas() {}

  /**
   * Starts one in a directory. Leftovers of an earlier one are deleted.
   *
   * @param directory of its own: one with a log that can be recovered from is refused
   * @param offset where the stream stands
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
    return LogStart.forReplicas(
        options,
        store,
        ChronicleLedger.in(options.environment(), store),
        scanner,
        clockMillis,
        offset,
        history);
  }

  /**
   * Starts one in memory, for a server that has no directory it may write to. It keeps only what
   * replicas need at the moment, see {@link Retention}.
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
    return LogStart.forReplicas(
        options, store, fresh -> ledger, scanner, clockMillis, offset, history);
  }
}
