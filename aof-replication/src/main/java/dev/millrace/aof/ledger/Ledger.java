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
  /**
   * Returns the valid, still relevant records written before this ledger was opened, oldest first.
   * Consecutive checkpoints may have been merged. Waits until the ledger is open.
   *
   * @throws IOException if the ledger cannot be read at all
   */
  List<LedgerRecord> records() throws IOException;

  /** Appends a record. If the disk is full or the files are lost, it is buffered for later. */
  void append(LedgerRecord record);

  /**
   * Fsyncs all appended records. Use this after a record that invalidates earlier ones, such as a
   * truncation, because recovery must not trust the earlier records any more.
   *
   * <p>Never waits for disk space. If the disk is full, the ledger is renamed instead, so that
   * recovery does not find the outdated records.
   */
  void sync() throws IOException;

  /** Fsyncs all appended records. On a full disk, leaves the ledger valid but out of date. */
  void syncWhereThereIsRoom() throws IOException;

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
