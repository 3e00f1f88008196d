package dev.millrace.aof.ledger;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * The metadata log stored next to the segments; see {@link LedgerRecord}. It is optional: recovery
 * works without it, but less precisely.
 *
 * <p>A read may return duplicate records, but never reorders them. Thread-safe, but does I/O and
 * must not be used on the executor.
 */
public interface Ledger extends Closeable {
  /** The number of stream bytes after which a checkpoint is due. */
  long CHECKPOINT_BYTES = 4L << 20;

  /**
   * Returns the records that were on disk when this ledger was opened, oldest first. There are none
   * if the ledger is corrupt. Torn and obsolete records are omitted, and consecutive checkpoints
   * may have been merged. Waits until the ledger is open.
   *
   * @throws IOException if the ledger cannot be read at all
   */
  List<LedgerRecord> records() throws IOException;

  /**
   * Appends a record. If the disk is full or the ledger's files are lost, the record is kept in
   * memory and written later.
   */
  void append(LedgerRecord record);

  /**
   * Fsyncs all appended records. Call this after appending a record that recovery must not miss.
   * For example, the record of an AOF truncation invalidates earlier records.
   *
   * <p>Never waits for disk space. If the disk is full, the ledger is renamed to {@code
   * ledger.old}, so that recovery cannot use its outdated records.
   */
  void sync() throws IOException;

  /**
   * Fsyncs all appended records, unless the disk is full. Use this instead of {@link #sync} if
   * recovery can safely use a ledger that lacks the newest records.
   */
  void syncUnlessDiskFull() throws IOException;

  @Override
  void close() throws IOException;

  /** Opens the ledger of one AOF. */
  @FunctionalInterface
  interface Source {
    /**
     * Opens the ledger, possibly asynchronously.
     *
     * @param fresh whether to rename the existing ledger to {@code ledger.old} and start a new one
     */
    Ledger open(boolean fresh) throws IOException;
  }
}
